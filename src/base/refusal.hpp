// The errors of a throttle or circuit breaker that did not admit a call. The target has not seen
// such a call. Any thread.
#pragma once

#include "drom/base/error.hpp"

namespace drom {

// HTTP responds to this one with 429.
inline constexpr std::string_view kThrottled =
    "org.apache.camel.processor.ThrottlerRejectedExecutionException";
inline constexpr std::string_view kBreakerOpen =
    "io.github.resilience4j.circuitbreaker.CallNotPermittedException";
inline constexpr std::string_view kBulkheadFull =
    "io.github.resilience4j.bulkhead.BulkheadFullException";

inline Error refusal(std::string_view type, std::string what, std::string hint = {}) {
  Error out(ErrorKind::transient, std::move(what), std::move(hint));
  out.type = type;
  out.blame = Blame::nobody;
  return out;
}

inline bool is_refusal(const Error& error) {
  return error.type == kThrottled || error.type == kBreakerOpen || error.type == kBulkheadFull;
}

}  // namespace drom
