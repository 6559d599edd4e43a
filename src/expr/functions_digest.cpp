// Hashes, signatures and Base64. They work on bytes as received, in any character set.
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/lazy_library.hpp"
#include "expr/digest.hpp"
#include "expr/functions.hpp"
#include "expr/scan.hpp"

namespace drom::expr {
namespace {

std::string bytes_of(const Value& value) {
  return value.is_bytes() ? std::string(value.raw()) : value.to_text();
}

Result<const EVP_MD*> algorithm_named(std::string name) {
  if (const Result<void> loaded = load_libraries("openssl"); !loaded) return loaded.error();
  std::erase(name, '-');
  if (iequals(name.substr(0, 4), "Hmac")) name.erase(0, 4);
  constexpr std::pair<std::string_view, const EVP_MD* (*)()> kKnown[] = {
      {"SHA256", EVP_sha256},
      {"MD5", EVP_md5},
      {"SHA", EVP_sha1},
      {"SHA1", EVP_sha1},
      {"SHA224", EVP_sha224},
      {"SHA384", EVP_sha384},
      {"SHA512", EVP_sha512},
      {"SHA512/224", EVP_sha512_224},
      {"SHA512/256", EVP_sha512_256},
      {"SHA3224", EVP_sha3_224},
      {"SHA3256", EVP_sha3_256},
      {"SHA3384", EVP_sha3_384},
      {"SHA3512", EVP_sha3_512}};
  for (const auto& [known, get] : kKnown)
    if (iequals(known, name)) return get();
  // The name is not shown: with swapped arguments it is the key.
  return data_error("unknown hash algorithm",
                    "use SHA-256, SHA-384, SHA-512, SHA3-256, SHA-1 or MD5");
}

Result<Operand> encoded(std::string_view bytes, std::string_view encoding) {
  if (encoding == "base64") return Operand(encode_base64(bytes));
  if (encoding != "hex") return data_error("unknown encoding of a hash", "use hex or base64");
  return Operand(to_hex(bytes));
}

// The algorithm is argument `kAt`, and the encoding follows it.
template <size_t kAt>
Result<void> check_constants(const Nodes& arguments) {
  const auto text = [&](size_t at, const char* fallback) {
    const Value* const constant = at < arguments.size() ? arguments[at]->constant() : nullptr;
    return constant ? constant->to_text() : fallback;
  };
  if (const auto known = algorithm_named(text(kAt, "SHA256")); !known) return known.error();
  if (const auto known = encoded("", text(kAt + 1, "hex")); !known) return known.error();
  return {};
}

// A plain hash if `key` is empty.
Result<Operand> digest(const Call& c, const std::string& data, const std::string& key) {
  const size_t at = key.empty() ? 1 : 2;
  const Result<std::string> name = c.size() > at ? c.text(at) : std::string("SHA256");
  if (!name) return name.error();
  const Result<std::string> encoding = c.size() > at + 1 ? c.text(at + 1) : std::string("hex");
  if (!encoding) return encoding.error();
  const Result<std::string> bytes = digest_of(*name, data, key);
  if (!bytes) return bytes.error();
  return encoded(*bytes, *encoding);
}

// hash(value[, algorithm[, encoding]])
Result<Operand> hash(const Call& c) {
  c.frame().root.digests = true;
  Result<Operand> value = c.value(0);
  if (!value || value->get().is_null()) return value;
  return digest(c, bytes_of(value->get()), "");
}

// hmac(value, key[, algorithm[, encoding]]). Null is signed as empty: a null signature would let a
// request without a body pass with the bare prefix "sha256=".
Result<Operand> hmac(const Call& c) {
  c.frame().root.digests = true;
  const Result<Operand> value = c.value(0), key = c.value(1);
  if (!value || !key) return value ? key : value;
  const std::string secret = bytes_of(key->get());
  if (secret.empty())
    return data_error("the key of hmac() is empty", "check the property or variable that holds it");
  if (value->get().is_null() && !c.frame().body.is_null())
    if (const Result<void> kept =
            c.frame().guessed(Guess::missing_part, "hmac() signs a missing value as an empty text",
                              "check the value first, or write ${VALUE ?: ''} if that is meant");
        !kept)
      return kept.error();
  return digest(c, bytes_of(value->get()), secret);
}

// Its time does not depend on where the values differ. A missing value equals nothing.
Result<Operand> secure_equals(const Call& c) {
  const Result<Operand> left = c.value(0), right = c.value(1);
  if (!left || !right) return left ? right : left;
  const std::string a = bytes_of(left->get()), b = bytes_of(right->get());
  return Operand(!a.empty() && a.size() == b.size() &&
                 CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0);
}

Result<Operand> base64_encode(const Call& c) {
  c.frame().root.digests = true;
  Result<Operand> value = c.value_or_body(0);
  if (!value || value->get().is_null()) return value;
  return encoded(bytes_of(value->get()), "base64");
}

Result<Operand> base64_decode(const Call& c) {
  Result<Operand> value = c.value_or_body(0);
  if (!value || value->get().is_null()) return value;
  Result<std::string> bytes = read_base64(value->get().to_text());
  if (!bytes) return data_error("the argument of base64Decode() is not Base64", bytes.error().what);
  return Operand(Bytes::received(Bytes(std::move(*bytes))));
}

constexpr Function kDigestFunctions[] = {
    {"hash", 1, 3, 0, false, hash, Words::text, check_constants<1>},
    // It looks at the body to tell a missing value from a request without a body.
    {"hmac", 2, 4, kAnyNumber, false, hmac, Words::text, check_constants<2>},
    {"secureEquals", 2, 2, 0, false, secure_equals, Words::text, check_constants<2>},
    {"base64Encode", 0, 1, 1, false, base64_encode, Words::text},
    {"base64Decode", 0, 1, 1, false, base64_decode, Words::text},
};

}  // namespace

std::span<const Function> digest_functions() { return kDigestFunctions; }

Result<std::string> digest_of(const std::string& name, std::string_view data,
                              std::string_view key) {
  const Result<const EVP_MD*> algorithm = algorithm_named(name);
  if (!algorithm) return algorithm.error();
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned size = 0;
  const auto* const bytes = reinterpret_cast<const unsigned char*>(data.data());
  const bool done =
      key.empty() ? EVP_Digest(bytes, data.size(), out.data(), &size, *algorithm, nullptr) == 1
                  : HMAC(*algorithm, key.data(), static_cast<int>(key.size()), bytes, data.size(),
                         out.data(), &size) != nullptr;
  if (!done) return data_error("OpenSSL refuses the algorithm " + name);
  return std::string(reinterpret_cast<const char*>(out.data()), size);
}

}  // namespace drom::expr
