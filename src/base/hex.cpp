#include "base/hex.hpp"

#include "base/text.hpp"

namespace drom {
namespace {

constexpr std::string_view kHexDigits = "0123456789abcdef";

}  // namespace

void append_hex(std::string& out, std::string_view bytes) {
  size_t at = out.size();
  out.resize(at + (2 * bytes.size()));
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    out[at++] = kHexDigits[byte / 16U];
    out[at++] = kHexDigits[byte % 16U];
  }
}

std::string to_hex(std::string_view bytes) {
  std::string out;
  append_hex(out, bytes);
  return out;
}

std::string hex_number(uint64_t number, size_t digits) {
  std::string out(digits, '0');
  for (size_t i = digits; i-- > 0; number /= 16) out[i] = kHexDigits[number % 16];
  return out;
}

std::string with_uuid_dashes(std::string digits) {
  for (const size_t at : {20U, 16U, 12U, 8U})
    if (at < digits.size()) digits.insert(at, "-");
  return digits;
}

std::optional<std::string> from_hex(std::string_view text) {
  if (text.size() % 2 != 0) return std::nullopt;
  std::string out;
  for (size_t i = 0; i < text.size(); i += 2) {
    const int high = hex_digit(text[i]);
    const int low = hex_digit(text[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    out += static_cast<char>((high * 16) + low);
  }
  return out;
}

void append_percent(std::string& out, char byte) {
  constexpr std::string_view kUpper = "0123456789ABCDEF";
  const auto bits = static_cast<unsigned char>(byte);
  ((out += '%') += kUpper[bits >> 4U]) += kUpper[bits & 15U];
}

std::string percent_encode(std::string_view text, std::string_view kept) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    if (is_letter_or_digit(c, kept))
      out += c;
    else
      append_percent(out, c);
  }
  return out;
}

int percent_byte(std::string_view text, size_t at) {
  if (text[at] != '%' || at + 2 >= text.size()) return -1;
  const int high = hex_digit(text[at + 1]), low = hex_digit(text[at + 2]);
  return high < 0 || low < 0 ? -1 : (high * 16) + low;
}

std::string percent_decode(std::string_view text, bool form) {
  std::string out;
  int depth = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("${")) ++depth;
    if (text[i] == '}' && depth > 0) --depth;
    const int byte = percent_byte(text, i);
    out += byte >= 0                              ? static_cast<char>(byte)
           : form && depth == 0 && text[i] == '+' ? ' '
                                                  : text[i];
    if (byte >= 0) i += 2;
  }
  return out;
}

}  // namespace drom
