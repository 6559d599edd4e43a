// Exponential backoff with jitter, in saturating arithmetic: no attempt count can make a wait
// negative, zero or longer than the maximum. Pure; any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "drom/base/time.hpp"

namespace drom {

struct Backoff {
  milliseconds initial{1000};
  double multiplier = 2;
  milliseconds maximum{60'000};
  double jitter = 0.2;  // the wait lies in [(1 - jitter) * full, full]

  // The wait before try number `attempt` + 1, for attempt >= 1, without jitter.
  milliseconds full(int attempt) const { return delay(attempt, 0); }
  // full() of the attempt after the one whose wait was `last`.
  milliseconds after(milliseconds last) const { return Backoff{last, multiplier, maximum}.full(2); }
  // The same wait as full(), with jitter. `dice` is any random number.
  milliseconds delay(int attempt, uint64_t dice) const;
  // Caps a delay that the peer requested (Retry-After) at `maximum`. Otherwise one wrong header
  // could delay a message for years.
  std::optional<milliseconds> capped(std::optional<milliseconds> asked) const {
    return asked ? std::optional(std::min(*asked, maximum)) : asked;
  }
};

}  // namespace drom
