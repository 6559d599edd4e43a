#include "connectors/webhook/customers/keyring.hpp"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <memory>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "login/crypto.hpp"

namespace drom::webhooks {
namespace {

constexpr size_t kKeyCharactersMin = 32;
constexpr size_t kNonceBytes = 12;
constexpr int kTagBytes = 16;

unsigned char* octets(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// In place. Encrypting writes the tag; decrypting is false if that does not fit.
bool run_cipher(bool encrypts, std::string key, std::string nonce, std::string& text,
                std::string& tag) {
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> cipher(
      EVP_CIPHER_CTX_new(), [](EVP_CIPHER_CTX* one) { EVP_CIPHER_CTX_free(one); });
  int size = 0;
  EVP_CIPHER_CTX* const run = cipher.get();
  return run &&
         EVP_CipherInit_ex(run, EVP_aes_256_gcm(), nullptr, octets(key), octets(nonce),
                           encrypts ? 1 : 0) == 1 &&
         EVP_CipherUpdate(run, octets(text), &size, octets(text), static_cast<int>(text.size())) ==
             1 &&
         (encrypts || EVP_CIPHER_CTX_ctrl(run, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag.data()) == 1) &&
         EVP_CipherFinal_ex(run, octets(text), &size) == 1 &&
         (!encrypts || EVP_CIPHER_CTX_ctrl(run, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag.data()) == 1);
}

}  // namespace

Result<Keyring> Keyring::of(std::string_view words) {
  constexpr std::string_view kBlanks = " \t\r\n";
  Keyring out;
  while (!(words = trim(words, kBlanks)).empty()) {
    const std::string_view word = words.substr(0, words.find_first_of(kBlanks));
    words.remove_prefix(word.size());
    if (word.size() < kKeyCharactersMin)
      return Error(ErrorKind::config, "a key in encryptionKey has fewer than 32 characters",
                   "make one with `head -c 32 /dev/urandom | base64`");
    out.keys_.push_back(
        {login::hmac(word, "drom.webhooks key"),
         "enc1:" + to_hex(login::hmac(word, "drom.webhooks name").substr(0, 4)) + ":"});
  }
  return out;
}

std::string Keyring::seal(std::string_view text) const {
  std::string body(text), tag(kTagBytes, '\0');
  if (keys_.empty()) return body;
  const std::string nonce = random_bytes(kNonceBytes);
  const bool encrypted = run_cipher(true, keys_.front().bytes, nonce, body, tag);
  DROM_ASSERT(encrypted);
  return prefix() + encode_base64(nonce + body + tag);
}

std::optional<std::string> Keyring::open(std::string_view stored) const {
  if (!is_sealed(stored)) return std::string(stored);
  for (const Key& key : keys_) {
    if (!stored.starts_with(key.prefix)) continue;
    const std::string bytes = decode_base64(stored.substr(key.prefix.size())).value_or("");
    if (bytes.size() < kNonceBytes + kTagBytes) break;
    std::string body = bytes.substr(kNonceBytes, bytes.size() - kNonceBytes - kTagBytes);
    std::string tag = bytes.substr(bytes.size() - kTagBytes);
    if (run_cipher(false, key.bytes, bytes.substr(0, kNonceBytes), body, tag)) return body;
  }
  return std::nullopt;
}

std::string random_bytes(size_t count) {
  std::string out(count, '\0');
  const int drawn = RAND_bytes(octets(out), static_cast<int>(count));
  DROM_ASSERT(drawn == 1);
  return out;
}

}  // namespace drom::webhooks
