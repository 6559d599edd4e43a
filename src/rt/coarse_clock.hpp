// Real time in ticks of a few milliseconds, at the cost of a function call. It bounds computations,
// and must never decide a result. Any thread.
#pragma once

#include <ctime>

#include "drom/base/time.hpp"

namespace drom {

inline milliseconds coarse_time() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
  return milliseconds(int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000);
}

}  // namespace drom
