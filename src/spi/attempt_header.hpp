// The header in which a source counts the deliveries of a message. A connector binds it in the
// registry under its scheme, and the spans of its routes get the number.
#pragma once

#include <algorithm>
#include <climits>

#include "drom/model/exchange.hpp"

namespace drom {

struct AttemptHeader {
  std::string name;
  int64_t first = 0;          // its value in the first delivery
  bool only_if_kept = false;  // on other messages, the header is left from an earlier route

  int attempt_of(const Exchange& exchange) const {
    if (only_if_kept && !exchange.kept) return 1;
    const Value* const count = exchange.message.headers.find(name);
    const int64_t value = count ? count->to_int().value_or(first) : first;
    return static_cast<int>(std::clamp<int64_t>(value, first, INT_MAX - 1) - first + 1);
  }
};

}  // namespace drom
