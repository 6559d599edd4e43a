// The factor DROM_TEST_SLOWDOWN, for slow machines and sanitizers. A test on a real clock stretches
// its short leases by it, and the waits that must outlast them.
#pragma once

#include <chrono>
#include <cstdlib>

namespace drom {

inline double slowdown() {
  const char* const text = std::getenv("DROM_TEST_SLOWDOWN");
  const double factor = text != nullptr ? std::strtod(text, nullptr) : 0;
  return factor > 0 ? factor : 1;
}

inline std::chrono::milliseconds slowed(std::chrono::milliseconds time) {
  return std::chrono::round<std::chrono::milliseconds>(time * slowdown());
}

}  // namespace drom
