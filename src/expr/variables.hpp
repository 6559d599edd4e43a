// Variables by their written name. `global:x`, `route:x`, `route:ID:x` and `group:ID:x` live in the
// engine; all others live in the exchange. Event loop thread only.
#pragma once

#include "drom/expr/expression.hpp"

namespace drom {

// Base class of an EvalEnv that has shared variables.
struct SharedVariables {
  static constexpr size_t kCountMax = 10'000;
  static constexpr size_t kBytesMax = size_t{64} << 20;

  mutable Properties values;
  mutable size_t bytes = 0;
};

bool is_shared_variable(std::string_view name);

// Null if the variable is not set. The default of `global:x` is the property camel.variable.x.
Value get_variable(const Exchange& exchange, const EvalScope& scope, std::string_view name);
// Fails if the shared variables would pass their limits. Null removes a shared variable.
Result<void> set_variable(Exchange& exchange, const EvalScope& scope, std::string_view name,
                          Value value);
void remove_variable(Exchange& exchange, const EvalScope& scope, std::string_view name);

}  // namespace drom
