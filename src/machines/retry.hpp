// Decides whether and when a call is made again after a temporary failure. Pure; any thread.
#pragma once

#include "machines/backoff.hpp"

namespace drom {

struct Retry {
  struct Failure {
    int attempt = 1;
    bool sent = true;
    bool repeatable = false;
    std::optional<milliseconds> retry_after{};
    milliseconds time_left = milliseconds::max();
  };

  int retries_max = 0;
  Backoff backoff{};

  // nullopt: give up. A Retry-After is never shortened: one that is too long ends the retries.
  std::optional<milliseconds> wait_after(const Failure& failure, uint64_t dice) const {
    if (failure.attempt > retries_max) return std::nullopt;
    if (failure.sent && !failure.repeatable) return std::nullopt;
    const milliseconds wait = std::max(backoff.delay(failure.attempt, dice),
                                       failure.retry_after.value_or(milliseconds(0)));
    if (wait > backoff.maximum || wait >= failure.time_left) return std::nullopt;
    return wait;
  }
};

}  // namespace drom
