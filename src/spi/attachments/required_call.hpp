// An attachment of a call that must really happen, such as a compensation. Its caller repeats it,
// so no fallback answers in place of its target, and an error that a handler handles in a branch
// still fails it. Event loop thread only.
#pragma once

#include <optional>

#include "model/attachment.hpp"

namespace drom {

struct RequiredCall {
  std::optional<Error> handled;  // the first error that a handler has handled

  // Call it when a handler ends an exchange that has a caught error.
  static void note_handled(const Exchange& exchange) {
    const std::shared_ptr<RequiredCall> call = attached<RequiredCall>(exchange);
    if (call && !call->handled && exchange.caught) call->handled = *exchange.caught;
  }
};

}  // namespace drom
