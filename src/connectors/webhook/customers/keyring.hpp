// Encrypts the secrets of endpoints with AES-256-GCM. The stored form is
// "enc1:KEY:BASE64", where KEY names the key, and the bytes are nonce, ciphertext and tag.
// OpenSSL must be loaded. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::webhooks {

class Keyring {
 public:
  // `words` has the keys, separated by blanks. The first encrypts; without any, texts stay plain.
  static Result<Keyring> of(std::string_view words);

  bool empty() const { return keys_.empty(); }
  // How the texts of seal() begin.
  std::string prefix() const { return keys_.empty() ? "" : keys_.front().prefix; }
  static bool is_sealed(std::string_view stored) { return stored.starts_with("enc1:"); }
  std::string seal(std::string_view text) const;
  // A plain text stays. nullopt: no key fits, or the text is damaged.
  std::optional<std::string> open(std::string_view stored) const;

 private:
  struct Key {
    std::string bytes, prefix;
  };
  std::vector<Key> keys_;
};

// For secrets and tokens.
std::string random_bytes(size_t count);

}  // namespace drom::webhooks
