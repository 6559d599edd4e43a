#include "login/crypto.hpp"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>

#include "base/base64.hpp"
#include "drom/base/error.hpp"

namespace drom::login {

std::string sha256(std::string_view text) {
  std::array<unsigned char, 32> digest{};
  const int made =
      EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
  DROM_ASSERT(made == 1);
  return {digest.begin(), digest.end()};
}

std::string hmac(std::string_view key, std::string_view text, int bits) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  HMAC(EVP_get_digestbyname(("SHA" + std::to_string(bits)).c_str()), key.data(),
       static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest.data(), &size);
  DROM_ASSERT(size > 0);
  return {digest.begin(), digest.begin() + size};
}

bool same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string encode_base64url(std::string_view bytes) {
  std::string out = encode_base64(bytes);
  std::erase(out, '=');
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  return out;
}

std::optional<std::string> decode_base64url(std::string_view text) {
  std::string padded(text);
  std::ranges::replace(padded, '-', '+');
  std::ranges::replace(padded, '_', '/');
  padded.append((4 - padded.size() % 4) % 4, '=');
  return decode_base64(padded);
}

}  // namespace drom::login
