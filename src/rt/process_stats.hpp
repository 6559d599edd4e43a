// Process statistics from the operating system, for operators. Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace drom {

// 0 if unavailable.
uint64_t resident_memory_bytes();
// PID@HOST, at most 80 bytes of ASCII.
std::string process_name();

}  // namespace drom
