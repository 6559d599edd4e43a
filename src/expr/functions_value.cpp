// Binds value_functions() to `simple`.
#include "expr/date_pattern.hpp"
#include "expr/functions.hpp"
#include "expr/value_functions.hpp"

namespace drom::expr {
namespace {

Result<Operand> call_with_values(const ValueFunction& function, const Call& call) {
  List arguments;
  for (size_t i = 0; i < call.size(); ++i) {
    Result<Operand> argument = call.value(i);
    if (!argument) return argument;
    if (!call.frame().spend(weight_of(argument->get()))) return over_budget();
    arguments.push_back(std::move(*argument).take());
  }
  Result<Value> out = function.call(arguments);
  if (!out) return std::move(out.error());
  if (function.claims_false_utc(arguments))
    return call.frame().despite(Doubt{Guess::changed_value, kFalseUtc, kFalseUtcCure},
                                Operand(std::move(*out)));
  return Operand(std::move(*out));
}

Result<void> check_constant_settings(const ValueFunction& function, const Nodes& arguments) {
  List settings;
  for (const NodePtr& argument : std::span(arguments).subspan(function.operands)) {
    if (!argument->constant()) return {};
    settings.push_back(*argument->constant());
  }
  return function.check(settings);
}

template <size_t kIndex>
Function bound_function() {
  const ValueFunction& function = value_functions()[kIndex];
  return {function.name,
          function.arguments_min,
          function.arguments_max,
          0,
          false,
          [](const Call& call) { return call_with_values(value_functions()[kIndex], call); },
          Words::text,
          [](const Nodes& all) { return check_constant_settings(value_functions()[kIndex], all); }};
}

template <size_t... kIndex>
std::span<const Function> bound_functions(std::index_sequence<kIndex...>) {
  static const Function kBound[] = {bound_function<kIndex>()...};
  return kBound;
}

}  // namespace

std::span<const Function> date_and_money_functions() {
  return bound_functions(std::make_index_sequence<std::tuple_size_v<ValueFunctions>>());
}

}  // namespace drom::expr
