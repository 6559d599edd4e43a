// The expressions of stored definitions. One that reads only the message is stored as text, so a saga
// keeps it through a deployment. Any other is stored as its place in the route files: a table must
// neither hold a secret nor be able to read one or run code. Event loop thread.
#pragma once

#include <map>

#include "drom/config/config.hpp"
#include "expr/calendar.hpp"
#include "saga/plan/definition.hpp"

namespace drom::saga {

enum class Use : uint8_t { value, condition, list };

class Expressions {
 public:
  // Returns the form to store. `label` is for operators, and has no secrets.
  Value add(const std::string& place, const OptionText& written, const std::string& label, Use use,
            ExpressionPtr compiled);
  // Fails with `config` unless this program has all expressions and zones.
  Result<void> check(const Definition& definition);
  // For a checked definition.
  const Expression& at(const Value& stored) const;
  // Null for an empty name.
  Result<expr::ZonePtr> zone(const std::string& name);

 private:
  std::map<std::string, ExpressionPtr> known_;  // by key_of()
  std::map<std::string, expr::ZonePtr> zones_{{"", nullptr}};
};

std::string label_of_expression(const Value& stored);

}  // namespace drom::saga
