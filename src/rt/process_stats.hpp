// Process statistics from the operating system, for the metrics page. Any thread.
#pragma once

#include <cstdint>

namespace drom {

// 0 if unavailable.
uint64_t resident_memory_bytes();

}  // namespace drom
