#include "expr/variables.hpp"

#include <algorithm>

namespace drom {
namespace {

constexpr std::string_view kGlobal = "global:";
constexpr std::string_view kRoute = "route:";

std::string full_name(std::string_view name, const EvalScope& scope) {
  std::string out(name);
  if (name.starts_with(kRoute) && std::ranges::count(name, ':') == 1)
    out.insert(kRoute.size(), std::string(scope.route) + ":");
  return out;
}

// A variable that is built from itself can double or nest deeper with every message. Counting
// therefore stops at the limit, and deep nesting counts as too large.
void measure(const Value& value, size_t& bytes, int depth = 0) {
  constexpr int kDepthMax = 600;
  bytes += depth > kDepthMax ? SharedVariables::kBytesMax : sizeof value + value.raw().size();
  if (bytes > SharedVariables::kBytesMax) return;
  if (const Decimal* decimal = value.as_decimal()) bytes += decimal->digits.size();
  if (const List* list = value.as_list())
    for (const Value& item : *list) measure(item, bytes, depth + 1);
  if (const Object* object = value.as_object())
    for (const auto& [key, item] : *object) measure(item, bytes += key.size(), depth + 1);
}

size_t size_of(const std::string& name, const Value* value) {
  if (!value || value->is_null()) return 0;
  size_t bytes = name.size();
  measure(*value, bytes);
  return bytes;
}

Value default_of(std::string name, const EvalEnv& env) {
  const std::string prefix = "camel.variable.";
  std::optional<std::string> text;
  if (name.starts_with(kGlobal)) text = env.property(prefix + name.substr(kGlobal.size()));
  std::ranges::replace(name, ':', '.');
  if (!text) text = env.property(prefix + name);
  return text ? Value(std::move(*text)) : Value();
}

}  // namespace

bool is_shared_variable(std::string_view name) {
  return name.starts_with(kGlobal) || name.starts_with(kRoute) || name.starts_with("group:");
}

Value get_variable(const Exchange& exchange, const EvalScope& scope, std::string_view name) {
  if (!is_shared_variable(name)) {
    const Value* const found = exchange.variables.find(name);
    return found ? *found : Value();
  }
  const std::string full = full_name(name, scope);
  const Properties* const shared = scope.env.shared_variables();
  const Value* const found = shared ? shared->find(full) : nullptr;
  return found ? *found : default_of(full, scope.env);
}

Result<void> set_variable(Exchange& exchange, const EvalScope& scope, std::string_view name,
                          Value value) {
  if (!is_shared_variable(name)) {
    exchange.variables.set(name, std::move(value));
    return {};
  }
  const auto* const shared = dynamic_cast<const SharedVariables*>(&scope.env);
  if (!shared) return Error(ErrorKind::data, "shared variables need a running engine");
  const std::string full = full_name(name, scope);
  const Value* const before = shared->values.find(full);
  const size_t bytes = shared->bytes - size_of(full, before) + size_of(full, &value);
  if (value.is_null()) {
    shared->values.erase(full);
  } else if (bytes > SharedVariables::kBytesMax ||
             (!before && shared->values.size() >= SharedVariables::kCountMax)) {
    return Error(ErrorKind::data,
                 "no room for the variable '" + full.substr(0, 60) +
                     "': shared variables are limited to 10000 names and 64 MiB",
                 "free some with removeVariable, or keep the data in a database");
  } else {
    shared->values.set(full, std::move(value));
  }
  shared->bytes = bytes;
  return {};
}

void remove_variable(Exchange& exchange, const EvalScope& scope, std::string_view name) {
  exchange.variables.erase(name);
  // Fails only where there are no shared variables.
  if (is_shared_variable(name)) static_cast<void>(set_variable(exchange, scope, name, Value()));
}

}  // namespace drom
