// Without OpenSSL: any message can need base64, and none should cause a library to be loaded.
#include "base/base64.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace drom {
namespace {

constexpr std::string_view kLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr uint8_t kInvalid = 64;

constexpr std::array<uint8_t, 256> letter_values() {
  std::array<uint8_t, 256> out{};
  out.fill(kInvalid);
  for (uint8_t i = 0; i < kInvalid; ++i) out[static_cast<uint8_t>(kLetters[i])] = i;
  out['='] = 0;
  return out;
}

}  // namespace

std::string encode_base64(std::string_view bytes) {
  std::string out(4 * ((bytes.size() + 2) / 3), '=');
  for (char* to = out.data(); !bytes.empty(); to += 4) {
    const std::string_view group = bytes.substr(0, 3);
    uint32_t bits = 0;
    for (size_t i = 0; i < group.size(); ++i)
      bits |= static_cast<uint8_t>(group[i]) << (16 - 8 * i);
    for (size_t i = 0; i <= group.size(); ++i) to[i] = kLetters[(bits >> (18 - 6 * i)) & 63];
    bytes.remove_prefix(group.size());
  }
  return out;
}

std::optional<std::string> decode_base64(std::string_view text) {
  const size_t padding = std::min(text.find('='), text.size());
  if (text.size() - padding > 2 || (padding < text.size() && !text.ends_with('=')))
    return std::nullopt;
  return decode_base64_key(text);
}

std::optional<std::string> decode_base64_key(std::string_view text) {
  static constexpr auto kValues = letter_values();
  if (text.size() % 4 != 0) return std::nullopt;
  const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
  text = text.substr(0, text.find_last_not_of(" \t\r\n-") + 1);
  if (text.empty()) return std::nullopt;
  text.remove_prefix(text.find_first_not_of(" \t"));
  if (text.size() % 4 != 0) return std::nullopt;
  std::string out(text.size() / 4 * 3, '\0');
  for (char* to = out.data(); !text.empty(); text.remove_prefix(4)) {
    uint32_t bits = 0;
    for (const char letter : text.substr(0, 4)) {
      const uint8_t value = kValues[static_cast<uint8_t>(letter)];
      if (value == kInvalid) return std::nullopt;
      bits = bits << 6 | value;
    }
    for (const int shift : {16, 8, 0}) *to++ = static_cast<char>(bits >> shift);
  }
  out.resize(out.size() - padding);
  return out;
}

Result<std::string> read_base64(std::string_view text) {
  std::string letters;
  letters.reserve(text.size() + 2);
  bool padded = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i] == '-' ? '+' : text[i] == '_' ? '/' : text[i];
    const bool is_letter = is_letter_or_digit(c, "+/");
    if (is_letter && !padded) {
      letters += c;
    } else if (c == '=') {
      padded = true;
    } else if (c != '\n' && c != '\r' && c != ' ' && c != '\t') {
      return Error(ErrorKind::data,
                   "invalid base64: byte " + std::to_string(i) +
                       (is_letter ? " follows the padding" : " is not in its alphabet"));
    }
  }
  if (letters.size() % 4 == 1)
    return Error(ErrorKind::data, "invalid base64: it ends inside a byte");
  letters.append((4 - letters.size() % 4) % 4, '=');
  return decode_base64(letters).value_or("");
}

}  // namespace drom
