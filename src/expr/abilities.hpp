// What an expression can offer beside its value. Steps look for these at load time.
#pragma once

#include "drom/expr/expression.hpp"

namespace drom {

// An expression that can change the exchange when the step `script` runs it.
class Script {
 public:
  virtual ~Script() = default;
  virtual Result<void> run(Exchange& exchange, const EvalScope& scope) const = 0;
};

// An expression that selects any number of results, and yields a single one without a list.
class Selection {
 public:
  virtual ~Selection() = default;
  virtual ExpressionPtr always_list() const = 0;
};

// For steps that would otherwise cut a single result at its commas.
inline ExpressionPtr keeping_results_whole(ExpressionPtr expression) {
  const auto* const selection = dynamic_cast<const Selection*>(expression.get());
  return selection ? selection->always_list() : expression;
}

}  // namespace drom
