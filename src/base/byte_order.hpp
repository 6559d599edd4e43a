// Numbers as the bytes of wire formats, the highest first. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace drom {

inline uint64_t big_endian(std::string_view bytes) {
  uint64_t out = 0;
  for (const char c : bytes) out = out << 8U | static_cast<uint8_t>(c);
  return out;
}

inline void append_big_endian(std::string& out, uint64_t number, size_t size) {
  while (size-- > 0) out += static_cast<char>(number >> (8 * size));
}

}  // namespace drom
