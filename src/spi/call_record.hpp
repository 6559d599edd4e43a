// What a producer tells the caller of a remote service (a saga, a resilience policy) about its
// attempts. Event loop thread only.
#pragma once

#include "model/attachment.hpp"

namespace drom {

// An attachment, for a caller that must know whether a failed call can have had an effect. The
// counts cover all attempts.
struct CallRecord {
  size_t unsent = 0;   // failures for which the producer knows that no byte has left
  size_t barred = 0;   // refusals by a breaker or a limiter of this process
  size_t refused = 0;  // answers by which the target has refused the call for good
  size_t sent = 0;     // requests that can have reached the target, including the refused ones
};

// For a mock or model in the place of a producer: counts the call that has just ended.
inline void record_call(Exchange& exchange) {
  const std::shared_ptr<CallRecord> record = attached<CallRecord>(exchange);
  if (!record) return;
  const bool failed = exchange.failed();
  ++(failed && exchange.error->kind == ErrorKind::not_connected ? record->unsent : record->sent);
  if (failed && exchange.error->refused()) ++record->refused;
}

}  // namespace drom
