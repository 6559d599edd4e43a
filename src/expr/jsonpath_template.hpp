// A JSONPath that can contain `simple` placeholders (${...}), filled in per message. Predicates can
// use the easy form `store.book.price < 10`. A placeholder supplies a name, a number or part of a
// quoted string, never path syntax. Immutable.
#pragma once

#include <memory>
#include <optional>

#include "drom/expr/expression.hpp"
#include "expr/jsonpath.hpp"
#include "expr/node.hpp"

namespace drom::expr {

class JsonPathTemplate {
 public:
  // Returns nullopt and fills `error` on failure.
  static std::optional<JsonPathTemplate> compile(std::string_view text, bool allow_simple,
                                                 bool allow_easy, ExpressionError& error);
  // Errors are ErrorKind::data: a value does not fit its position, or the path is invalid.
  Result<std::shared_ptr<const JsonPath>> fill(Frame& frame) const;
  // Null if the path has placeholders.
  const JsonPath* fixed() const { return fixed_.get(); }
  Reads reads() const;

 private:
  struct Part {
    std::string literal;
    NodePtr value;        // null: literal
    bool quoted = false;  // the value is inside quotes
  };
  std::vector<Part> parts_;
  std::shared_ptr<const JsonPath> fixed_;  // when nothing is filled in
};

}  // namespace drom::expr
