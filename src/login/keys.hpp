// The keys and algorithms that sign tokens (RFC 7517, 7518, 8037). A key verifies only the
// algorithms of its own type, so a public key never serves as an HMAC secret. OpenSSL must be
// loaded. Pure; any thread.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/value.hpp"

struct evp_pkey_st;

namespace drom::login {

enum class KeyType : uint8_t { secret, rsa, p256, p384, p521, edwards };

struct Algorithm {
  std::string_view name;
  KeyType type;
  int bits;  // of the digest; 0: the algorithm has its own
};

std::span<const Algorithm> algorithms();
// Null for any other name, such as "none".
const Algorithm* find_algorithm(std::string_view name);

struct Key {
  KeyType type = KeyType::secret;
  std::string secret = {};
  std::shared_ptr<evp_pkey_st> public_key = {};
  std::string id = {};         // empty: any
  std::string algorithm = {};  // empty: any of its type

  bool serves(const Algorithm& wanted) const;
  bool verifies(const Algorithm& wanted, std::string_view text, std::string_view signature) const;
};

inline constexpr size_t kKeysMax = 100;

// Public keys and certificates in PEM. Errors: config.
Result<std::vector<Key>> read_pem_keys(std::string_view text);
// A JWK Set, without the keys that are secret, weak, malformed or not for signatures. Errors: data.
Result<std::vector<Key>> read_key_set(std::string_view json);

// The text of a member; empty if it is missing or of another kind.
std::string_view text_member(const Object& object, std::string_view name);

}  // namespace drom::login
