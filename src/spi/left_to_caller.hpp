// Lets a step keep its error from the error policy. The policy sees the error when the enclosing step
// or the calling route fails with it. Event loop thread only.
#pragma once

#include "drom/spi/scope.hpp"
#include "model/attachment.hpp"

namespace drom {

struct LeftToCaller {
  // Does nothing unless the policy of `scope` would act next.
  static void mark(Exchange& exchange, const Scope& scope) {
    if (scope.errors && exchange.failed() && !exchange.error_exhausted)
      attach(exchange, std::make_shared<LeftToCaller>());
  }
  // True once for each mark().
  static bool take(Exchange& exchange) {
    if (!attached<LeftToCaller>(exchange)) return false;
    detach<LeftToCaller>(exchange);
    return true;
  }
};

}  // namespace drom
