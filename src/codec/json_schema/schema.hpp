// JSON Schema, drafts 4 to 2020-12. A keyword that cannot be checked is an error of load().
// A schema is immutable; any thread.
#pragma once

#include <filesystem>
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
  // is read, the default draft is 7, and unknown keywords without a $ are annotations.
  static Result<Schema> of(const Value& document, const Object& references);
  Result<void> validate(const Value& value) const;
  bool skips_formats() const;  // it has a `format` that is only an annotation

 private:
  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace drom::json_schema
