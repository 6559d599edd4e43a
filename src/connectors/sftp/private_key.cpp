#include "connectors/sftp/private_key.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/base64.hpp"
#include "base/byte_order.hpp"
#include "rt/files/text_file.hpp"

namespace drom::sftp {
namespace {

constexpr size_t kEd25519Bytes = 32;

std::string ssh_string(const std::string& bytes) {
  std::string out;
  append_big_endian(out, bytes.size(), 4);
  return out + bytes;
}

// The layout is that of OpenSSH's PROTOCOL.key, without a cipher.
std::string openssh_key(const std::string& seed, const std::string& public_key) {
  const std::string public_part = ssh_string("ssh-ed25519") + ssh_string(public_key);
  const std::string check_numbers(8, '\0');
  std::string private_part =
      check_numbers + public_part + ssh_string(seed + public_key) + ssh_string("");
  for (char padding = 1; private_part.size() % 8 != 0; ++padding) private_part += padding;
  const std::string one_key("\0\0\0\1", 4);
  const std::string all = std::string("openssh-key-v1") + '\0' + ssh_string("none") +
                          ssh_string("none") + ssh_string("") + one_key + ssh_string(public_part) +
                          ssh_string(private_part);
  return "-----BEGIN OPENSSH PRIVATE KEY-----\n" + encode_base64(all) +
         "\n-----END OPENSSH PRIVATE KEY-----\n";
}

// libssh 0.10 imports Ed25519 from PKCS#8, and then fails to log in with it. Other keys stay.
std::string with_ed25519_converted(std::string text, std::string passphrase) {
  const std::unique_ptr<BIO, int (*)(BIO*)> source(
      BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free);
  // With a passphrase, even an empty one, OpenSSL does not ask on the terminal.
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key(
      PEM_read_bio_PrivateKey(source.get(), nullptr, nullptr, passphrase.data()), EVP_PKEY_free);
  ERR_clear_error();
  if (!key || EVP_PKEY_id(key.get()) != EVP_PKEY_ED25519) return text;
  unsigned char seed[kEd25519Bytes], public_key[kEd25519Bytes];
  size_t length = kEd25519Bytes;
  if (EVP_PKEY_get_raw_private_key(key.get(), seed, &length) != 1 ||
      EVP_PKEY_get_raw_public_key(key.get(), public_key, &length) != 1)
    return text;
  return openssh_key({std::begin(seed), std::end(seed)},
                     {std::begin(public_key), std::end(public_key)});
}

}  // namespace

std::string private_key_name(const Settings& settings) {
  return settings.key_text.empty() ? "the private key '" + settings.key_file + "'" : "privateKey";
}

Result<std::string> private_key_text(const Settings& settings) {
  std::optional<std::string> text =
      settings.key_text.empty() ? file::read_text(settings.key_file) : settings.key_text;
  if (!text)
    return Error(ErrorKind::denied, private_key_name(settings) + " is missing or unreadable",
                 "check privateKeyFile");
  if (text->contains("PuTTY-User-Key-File"))
    return Error(ErrorKind::denied, private_key_name(settings) + " is in the format of PuTTY",
                 "convert it with `puttygen KEY.ppk -O private-openssh -o KEY`");
  return with_ed25519_converted(std::move(*text), settings.passphrase);
}

}  // namespace drom::sftp
