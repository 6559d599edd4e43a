#include "expr/text_case.hpp"

#include <unicase.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "base/text.hpp"

namespace drom::expr {
namespace {

// Bytes that are no UTF-8 stay as they are, so that different ones stay different.
std::string with_case(std::string_view text, char (*in_ascii)(int), decltype(&u8_tolower) map) {
  if (is_ascii(text) || find_invalid_utf8(text) != kNone) {
    std::string out(text);
    std::ranges::transform(out, out.begin(), in_ascii);
    return out;
  }
  size_t size = 0;
  const std::unique_ptr<uint8_t, void (*)(void*)> mapped(
      map(reinterpret_cast<const uint8_t*>(text.data()), text.size(), nullptr, nullptr, nullptr,
          &size),
      std::free);
  if (!mapped) throw std::bad_alloc();
  return {reinterpret_cast<const char*>(mapped.get()), size};
}

}  // namespace

std::string to_lower(std::string_view text) { return with_case(text, small_letter, u8_tolower); }
std::string to_upper(std::string_view text) { return with_case(text, capital_letter, u8_toupper); }

std::string fold_case(std::string_view text) {
  if (is_ascii(text) || find_invalid_utf8(text) != kNone) return ascii_lower(text);
  std::string out;
  while (!text.empty()) append_utf8(out, uc_tolower(uc_toupper(take_character(text))));
  return out;
}

}  // namespace drom::expr
