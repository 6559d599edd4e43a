// Shared by the steps that repeat as often as a message demands.
#pragma once

#include "drom/base/error.hpp"

namespace drom {

// A step yields after this many rounds, so that other routes and the shutdown can run.
inline constexpr int64_t kRoundsPerTurn = 256;

inline Error too_many_rounds(const std::string& step, int64_t limit) {
  return Error(ErrorKind::rejected,
               step + " would repeat more than " + std::to_string(limit) + " times",
               "check that its expression ends it, or raise maxIterations");
}

}  // namespace drom
