// Puts a C++ coroutine under a resilience policy (a bean of the type drom.resilience).
// Event loop thread only.
#pragma once

#include <string>

#include "drom/spi/build_context.hpp"

namespace drom {

// Returns a coroutine for process() or co_await. Each attempt gets a copy of the exchange. After a
// timeout it runs on in the background, so `function` must own what it uses. The policy is looked up
// at the first call; an unknown name fails the exchange with the kind config.
ProcessCoroutine with_resilience(BuildContext& context, std::string policy,
                                 CheckedFunction function);

template <WaitingFunction F>
ProcessCoroutine with_resilience(BuildContext& context, std::string policy, F function) {
  return with_resilience(context, std::move(policy), as_process_function(std::move(function)));
}

}  // namespace drom
