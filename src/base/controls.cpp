#include "base/controls.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/utf8.hpp"

namespace drom {

size_t control_size(std::string_view text) {
  const auto within = [&](size_t at, unsigned char low, unsigned char high) {
    return at < text.size() && static_cast<unsigned char>(text[at]) >= low &&
           static_cast<unsigned char>(text[at]) <= high;
  };
  if (within(0, 0x20, 0x7E)) return 0;
  if (within(0, 0, 0x7F)) return 1;
  if (text[0] == '\xC2' && within(1, 0x80, 0x9F)) return 2;
  // U+2028 to U+202E, and U+2066 to U+2069.
  if (text.starts_with("\xE2\x80") && within(2, 0xA8, 0xAE)) return 3;
  return text.starts_with("\xE2\x81") && within(2, 0xA6, 0xA9) ? 3 : 0;
}

std::string escape_controls(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  size_t invalid = find_invalid_utf8(text);
  for (size_t at = 0; at < text.size();) {
    const char c = text[at];
    const size_t size = at == invalid          ? 1
                        : c >= ' ' && c <= '~' ? 0
                                               : control_size(text.substr(at));
    if (size == 0)
      out += c;
    else if (c == '\n' || c == '\t')
      out += c == '\n' ? "\\n" : "\\t";
    else
      for (size_t i = 0; i < size; ++i) append_hex(out += "\\x", text.substr(at + i, 1));
    at += std::max<size_t>(size, 1);
    if (at > invalid) invalid = at + std::min(find_invalid_utf8(text.substr(at)), text.size());
  }
  return out;
}

std::string escape_markup(std::string_view text) {
  std::string out;
  for (const char c : text) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&#39;"; break;
      default: out += c;
    }
  }
  return out;
}

std::string escape_json_controls(std::string json) {
  if (std::ranges::none_of(json, [](char c) { return c == '\xC2' || c == '\xE2'; })) return json;
  std::string out;
  for (size_t at = 0; at < json.size();) {
    const size_t size = control_size(std::string_view(json).substr(at));
    const auto bits = [&](size_t i) { return static_cast<unsigned char>(json[at + i]) & 0x3FU; };
    if (size < 2)
      out += json[at];
    else
      out += "\\u" + hex_number(size == 2 ? 0x80 + bits(1) : 0x2000 + (bits(1) << 6U) + bits(2), 4);
    at += std::max<size_t>(size, 1);
  }
  return out;
}

}  // namespace drom
