// JSON Web Tokens (RFC 7519, 8725) in the compact, signed form. OpenSSL must be loaded. Pure; any
// thread.
#pragma once

#include "drom/base/time.hpp"
#include "login/keys.hpp"

namespace drom::login {

// Nothing in it is verified.
struct Token {
  std::string_view signed_text;  // a view of the token
  Value header;                  // objects
  Value claims;
  std::string signature;
};

// Nullopt if it is malformed, repeats a member, or demands an extension (`crit`).
std::optional<Token> read_token(std::string_view text);

// `algorithm` is one of HMAC.
std::string sign_token(const Object& claims, const Algorithm& algorithm, std::string_view secret);

struct ClaimRules {
  std::string issuer = {};  // these two: empty means any
  std::string subject = {};
  // The token must name one of them, or none if the list is empty. "*" admits any token.
  std::vector<std::string> audiences = {};
  bool needs_expiry = true;
  milliseconds clock_skew{0};
};

// Why the claims are refused, as a constant that a caller may see. Empty if they are accepted.
std::string_view claims_fault(const Token& token, const ClaimRules& rules, WallTime now);

enum class Signed : uint8_t {
  yes,
  no,           // the key that the token names has not signed it
  unknown_key,  // no key has signed it, and none has its id
};
Signed check_signature(const Token& token, const Algorithm& algorithm, std::span<const Key> keys);

}  // namespace drom::login
