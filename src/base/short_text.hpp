// Copies and comparisons of short texts without a library call, which would cost more than the
// work. Pure functions; any thread.
#pragma once

#include <cstring>
#include <memory>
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

// These two are for texts of N to 2N bytes.
template <size_t N>
void copy_ends(char* to, std::string_view text) {
  std::memcpy(to, text.data(), N);
  std::memcpy(to + text.size() - N, text.data() + text.size() - N, N);
}
template <size_t N>
bool same_ends(std::string_view a, std::string_view b) {
  const size_t last = a.size() - N;
  return std::memcmp(&a.front(), &b.front(), N) == 0 && std::memcmp(&a[last], &b[last], N) == 0;
}

[[gnu::always_inline]] inline void copy_text(char* to, std::string_view text) {
  if (text.size() > 16) {
    std::memcpy(to, text.data(), text.size());
  } else if (text.size() >= 8) {
    copy_ends<8>(to, text);
  } else if (text.size() >= 4) {
    copy_ends<4>(to, text);
  } else if (text.size() >= 2) {
    copy_ends<2>(to, text);
  } else if (!text.empty()) {
    *to = text[0];
  }
}

// Gives a new string at most kShortText bytes.
[[gnu::always_inline]] inline void fill_short_text(std::string& fresh, std::string_view text) {
  std::destroy_at(&fresh);
  new (&fresh) std::string(kShortText, '\0');
  copy_text(fresh.data(), text);
  fresh.erase(text.size());
}

inline bool same_text(std::string_view a, std::string_view b) {
  const size_t size = a.size();
  if (size != b.size()) return false;
  if (size > 32) return a.data() == b.data() || a == b;  // copies of a long text share it
  if (size > 16) return same_ends<16>(a, b);
  if (size >= 8) return same_ends<8>(a, b);
  if (size >= 4) return same_ends<4>(a, b);
  if (size >= 2) return same_ends<2>(a, b);
  return size == 0 || a[0] == b[0];
}

}  // namespace drom
