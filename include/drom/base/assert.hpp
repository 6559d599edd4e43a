// Assertions for programming errors, kept in release builds. Never use them on external input.
#pragma once

namespace drom {
// Prints the source location and aborts.
[[noreturn]] void assert_failed(const char* condition, const char* file, int line);
}  // namespace drom

#define DROM_ASSERT(condition) \
  ((condition) ? void() : ::drom::assert_failed(#condition, __FILE__, __LINE__))
