#include "net/http/client/retry.hpp"

#include <algorithm>

#include "machines/backoff.hpp"
#include "net/http/client/status_error.hpp"

namespace drom::http {
namespace {

// Exponential backoff. Half of the delay is random, so that clients that failed together do not
// retry together.
milliseconds backoff(const RetryRules& rules, int done, Rng& rng) {
  const int64_t wait = Backoff{rules.delay, 2, rules.delay_max}.full(done).count();
  return milliseconds(rng.between(wait - wait / 2, wait));
}

}  // namespace

bool is_repeatable(std::string_view method) {
  for (const std::string_view one : {"GET", "HEAD", "PUT", "DELETE", "OPTIONS"})
    if (method == one) return true;
  return false;
}

bool says_later(int status) {
  return status == 408 || status == 425 || status == 429 || (status >= 502 && status <= 504);
}

std::optional<milliseconds> retry_wait(const RetryRules& rules, int done, bool repeatable,
                                       const Result<Response>& outcome, WallTime now, Rng& rng) {
  if (done > rules.attempts_more) return std::nullopt;
  std::optional<milliseconds> asked;
  if (!outcome) {
    const ErrorKind kind = outcome.error().kind;
    const bool sent = kind == ErrorKind::transient || kind == ErrorKind::timeout;
    if (kind != ErrorKind::not_connected && !(sent && repeatable)) return std::nullopt;
    asked = outcome.error().retry_after;
  } else {
    if (!repeatable || !says_later((*outcome).status)) return std::nullopt;
    asked = retry_after_of(*outcome, now);
  }
  const milliseconds wait = backoff(rules, done, rng);
  if (!asked) return wait;
  if (*asked > rules.delay_max) return std::nullopt;
  return std::max(wait, *asked);
}

}  // namespace drom::http
