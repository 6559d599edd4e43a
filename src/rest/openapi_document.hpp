// An OpenAPI document as editors and generators save it, in JSON or YAML, and the references in it.
// Load time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/base/value.hpp"
#include "drom/config/config.hpp"

namespace drom {

class OpenapiDocument {
 public:
  // `name` is relative to the folder of the route file. nullopt: reported as E0319.
  static std::optional<OpenapiDocument> load(std::string name, const Location& where,
                                             Diagnostics& diagnostics);

  // Follows references ("$ref": "#/components/parameters/x"); other values are returned unchanged.
  // Returns null for a dangling reference and stores it in `broken`.
  const Value* resolve(const Value* value, std::string* broken = nullptr) const;

  const Value& root() const { return root_; }
  Value take() && { return std::move(root_); }

 private:
  OpenapiDocument(Value root, std::string file) : root_(std::move(root)), file_(std::move(file)) {}
  const Value* find(std::string_view reference) const;

  Value root_;
  std::string file_;  // without its folder
};

// Null when `of` is not an object, or has no such member.
const Value* member(const Value* of, std::string_view name);
// Empty if the member is missing or not a scalar.
std::string member_text(const Value* of, std::string_view name);

}  // namespace drom
