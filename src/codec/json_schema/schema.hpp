// JSON Schema, drafts 4 to 2020-12. Unknown keywords are annotations; load() refuses misspelt ones.
// A schema is immutable; any thread.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>

#include "drom/base/value.hpp"

namespace drom::json_schema {

struct Compiled;

class Schema {
 public:
  // `asserts_formats` unset: as the draft says. Errors are of kind config.
  static Result<Schema> load(const std::filesystem::path& file,
                             std::optional<bool> asserts_formats);
  // For the schema of another program, with the documents that it refers to by their URIs. No file
  // is read, the default draft is 7, and no keyword counts as misspelt.
  static Result<Schema> of(const Value& document, const Object& references);
  Result<void> validate(const Value& value) const;
  bool skips_formats() const;  // it has a `format` that is only an annotation
  // Unknown keywords and formats, with a place of each.
  const std::map<std::string, std::string>& ignored() const;

 private:
  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace drom::json_schema
