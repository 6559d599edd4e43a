// Decides whether and when to retry a request. A request is repeatable if its method is idempotent
// (RFC 9110, 9.2.2) or it has an idempotency key. Pure; event loop thread.
#pragma once

#include <optional>
#include <string_view>

#include "drom/base/error.hpp"
#include "drom/base/time.hpp"
#include "drom/rt/random.hpp"
#include "net/http/wire/message_reader.hpp"

namespace drom::http {

struct RetryRules {
  int attempts_more = 0;
  milliseconds delay{500};
  milliseconds delay_max{30'000};
};

// GET, HEAD, PUT, DELETE, OPTIONS.
bool is_repeatable(std::string_view method);
// True for temporary failures: 408, 425, 429, 502, 503, 504.
bool says_later(int status);

// How long to wait before attempt `done` + 1; nullopt: do not try again. Unless `repeatable`, only
// a request that never reached the server is retried. A Retry-After over delay_max is not waited
// for: the error carries it to the error handler.
std::optional<milliseconds> retry_wait(const RetryRules& rules, int done, bool repeatable,
                                       const Result<Response>& outcome, WallTime now, Rng& rng);

}  // namespace drom::http
