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

}  // namespace drom
