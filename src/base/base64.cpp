// Without OpenSSL: any message can need base64, and none should cause a library to be loaded.
#include "base/base64.hpp"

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

// Accepts what OpenSSL's EVP_DecodeBlock accepts, because that decides which key a secret means.
std::optional<std::string> decode_base64(std::string_view text) {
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

}  // namespace drom
