// Copies and comparisons of short texts without a library call, which would cost more than the
// work. Pure functions; any thread.
#pragma once

#include <cstring>
#include <string>
#include <string_view>

namespace drom {

// Every std::string has room for this many bytes and a zero, so they can be read.
inline constexpr size_t kShortText = 15;

// For at most kShortText bytes; that many bytes of `from` are read.
[[gnu::always_inline]] inline std::string short_text(const char* from, size_t size) {
  std::string out(kShortText, '\0');
  std::memcpy(out.data(), from, kShortText);
  out.erase(size);
  return out;
}

// For texts of N to 2N bytes.
template <size_t N>
bool same_ends(const char* a, const char* b, size_t size) {
  return std::memcmp(a, b, N) == 0 && std::memcmp(a + size - N, b + size - N, N) == 0;
}

inline bool same_text(std::string_view a, std::string_view b) {
  const size_t size = a.size();
  if (size != b.size()) return false;
  if (size > 32) return a.data() == b.data() || a == b;  // copies of a long text share it
  if (size > 16) return same_ends<16>(a.data(), b.data(), size);
  if (size >= 8) return same_ends<8>(a.data(), b.data(), size);
  if (size >= 4) return same_ends<4>(a.data(), b.data(), size);
  if (size >= 2) return same_ends<2>(a.data(), b.data(), size);
  return size == 0 || a[0] == b[0];
}

}  // namespace drom
