// Digests and encodings for logins. OpenSSL must be loaded. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace drom::login {

std::string sha256(std::string_view text);
// With SHA-2 of 256, 384 or 512 bits.
std::string hmac(std::string_view key, std::string_view text, int bits = 256);
// Takes the same time wherever the texts differ.
bool same_secret(std::string_view a, std::string_view b);

// RFC 4648, 5. Padding is read but not written.
std::string encode_base64url(std::string_view bytes);
std::optional<std::string> decode_base64url(std::string_view text);

}  // namespace drom::login
