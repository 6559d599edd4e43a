#include "base/utf8.hpp"

#include <unistr.h>

#include <algorithm>
#include <cstring>

namespace drom {
namespace {

const uint8_t* utf8_units(std::string_view text) {
  return reinterpret_cast<const uint8_t*>(text.data());
}

size_t skip_ascii(std::string_view text, size_t at) {
  constexpr uint64_t kHighBits = 0x8080808080808080;
  for (uint64_t word = 0; text.size() - at >= sizeof word; at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    if ((word & kHighBits) != 0) break;
  }
  while (at < text.size() && (text[at] & 0x80) == 0) ++at;
  return at;
}

}  // namespace

bool is_ascii(std::string_view text) { return skip_ascii(text, 0) == text.size(); }

// Most texts are nearly all ASCII, which skip_ascii() passes three times as fast as the library.
size_t find_invalid_utf8(std::string_view text) {
  constexpr size_t kRunBytes = 32;
  for (size_t at = 0; (at = skip_ascii(text, at)) < text.size();) {
    size_t end = std::min(at + kRunBytes, text.size());
    while (end < text.size() && end < at + 2 * kRunBytes && is_utf8_tail(text[end])) ++end;
    if (const uint8_t* const bad = u8_check(utf8_units(text) + at, end - at))
      return static_cast<size_t>(bad - utf8_units(text));
    at = end;
  }
  return std::string_view::npos;
}

std::string valid_utf8(std::string_view text) {
  std::string out;
  for (size_t bad = 0; (bad = find_invalid_utf8(text)) != std::string_view::npos;
       text.remove_prefix(bad + 1))
    out.append(text.substr(0, bad)).append("\uFFFD");
  return out.append(text);
}

void append_utf8(std::string& out, uint32_t code) {
  uint8_t units[4];
  const int size = u8_uctomb(units, code, sizeof units);
  if (size < 0) return append_utf8(out, 0xFFFD);
  out.append(reinterpret_cast<const char*>(units), static_cast<size_t>(size));
}

uint32_t take_character(std::string_view& text) {
  ucs4_t code = 0;
  const int size = u8_mbtoucr(&code, utf8_units(text), text.size());
  text.remove_prefix(static_cast<size_t>(std::max(size, 1)));
  return code;
}

std::u16string to_utf16(std::string_view text) {
  std::u16string out;
  out.reserve(text.size());
  for (uint16_t units[2]; !text.empty();)
    out.append(units, units + u16_uctomb(units, take_character(text), 2));
  return out;
}

size_t character_offset(std::string_view text, size_t n) {
  size_t at = 0;
  while (at < text.size() && (is_utf8_tail(text[at]) || n-- > 0)) ++at;
  return at;
}

size_t count_characters(std::string_view text) {
  return static_cast<size_t>(
      std::count_if(text.begin(), text.end(), [](char c) { return !is_utf8_tail(c); }));
}

bool is_plain_text(std::string_view text) {
  // The inner loop has no branch, so the compiler vectorises it. Binary data ends the outer one.
  constexpr size_t kBlock = 512;
  uint8_t bits = 0;
  for (size_t at = 0; at < text.size(); at += kBlock) {
    uint8_t controls = 0;
    for (const uint8_t byte : text.substr(at, kBlock)) {
      bits |= byte;
      controls |= static_cast<uint8_t>(byte < ' ' && (byte < '\t' || byte > '\r'));
    }
    if (controls != 0) return false;
  }
  return bits < 0x80 || find_invalid_utf8(text) == std::string_view::npos;
}

}  // namespace drom
