// The escape \uXXXX of JSON, Java and their relatives. Pure; any thread.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string_view>

namespace drom {

// Removes it from the start of `text`, with a second one if the two are a surrogate pair. Half a pair
// names no character.
inline std::optional<uint32_t> take_unicode_escape(std::string_view& text) {
  const auto unit = [text](size_t at) -> std::optional<uint32_t> {
    if (text.size() < at + 6 || text.substr(at, 2) != "\\u") return std::nullopt;
    uint32_t code = 0;
    const char* const end = std::to_address(text.begin()) + at + 6;
    return std::from_chars(end - 4, end, code, 16).ptr == end ? std::optional(code) : std::nullopt;
  };
  const std::optional<uint32_t> first = unit(0);
  if (!first) return std::nullopt;
  const bool is_half = (*first & 0xF800U) == 0xD800;
  const uint32_t second = is_half ? unit(6).value_or(0) : 0;
  if (is_half && (*first >= 0xDC00 || (second & 0xFC00U) != 0xDC00)) return std::nullopt;
  text.remove_prefix(is_half ? 12 : 6);
  return is_half ? 0x10000 + ((*first & 0x3FFU) << 10U) + (second & 0x3FFU) : *first;
}

}  // namespace drom
