#include "base/utf8.hpp"

#include <algorithm>
#include <cstring>

namespace drom {
namespace {

// The length of the valid sequence that starts at `at`; 0: none does.
size_t sequence_length(std::string_view text, size_t at) {
  const auto byte = [&](size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned char lead = byte(at);
  if (lead < 0x80) return 1;
  const size_t length = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  if (lead < 0xC2 || lead > 0xF4 || at + length > text.size()) return 0;
  for (size_t i = 1; i < length; ++i)
    if (!is_utf8_tail(text[at + i])) return 0;
  const unsigned char second = byte(at + 1);
  if (lead == 0xE0 && second < 0xA0) return 0;
  if (lead == 0xED && second > 0x9F) return 0;
  if (lead == 0xF0 && second < 0x90) return 0;
  if (lead == 0xF4 && second > 0x8F) return 0;
  return length;
}

}  // namespace

size_t find_invalid_utf8(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    constexpr uint64_t kHighBits = 0x8080808080808080;
    uint64_t word = kHighBits;
    if (text.size() - at >= sizeof word) std::memcpy(&word, text.data() + at, sizeof word);
    const size_t length = (word & kHighBits) == 0 ? sizeof word : sequence_length(text, at);
    if (length == 0) return at;
    at += length;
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
  if (code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF)) code = 0xFFFD;
  const auto tail = [&](uint32_t bits) { out += static_cast<char>(0x80U | (bits & 0x3FU)); };
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += static_cast<char>(0xC0U | (code >> 6U));
    tail(code);
  } else if (code < 0x10000) {
    out += static_cast<char>(0xE0U | (code >> 12U));
    tail(code >> 6U);
    tail(code);
  } else {
    out += static_cast<char>(0xF0U | (code >> 18U));
    tail(code >> 12U);
    tail(code >> 6U);
    tail(code);
  }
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
