// How a resilience policy calls a target. A Producer that has this second interface keeps the
// deadline itself, so the policy needs no timer and no copy of the exchange. Event loop thread only.
#pragma once

#include <functional>
#include <string>

#include "drom/spi/processor.hpp"

namespace drom {

// One object serves all attempts of a call.
struct Attempt {
  int number = 0;                              // from 1
  milliseconds timeout = milliseconds::max();  // max: none
  std::string key;  // the target keeps a computed idempotency key here, since it must not change

  // The target sets these when the attempt fails.
  bool sent = true;         // false: no byte has left
  bool repeatable = false;  // as in RemoteCall
  bool last = false;        // no retry, whatever the policy declares
  // For an error reply that the route wants as its message. It is called if the policy gives up.
  ProcessFunction accept;
};

class BoundedCall {
 public:
  virtual ~BoundedCall() = default;
  // Ends within the timeout. A failed exchange keeps its message, so that it can be sent again.
  virtual async<> attempt(Exchange& exchange, Scope& scope, Attempt& attempt) = 0;
};

}  // namespace drom
