#include "connectors/grpc/jwt.hpp"

#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "base/base64.hpp"
#include "drom/base/json.hpp"

namespace drom::grpc {
namespace {

constexpr int64_t kClockSkewSeconds = 5;

int64_t seconds_of(WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

std::string base64url(std::string_view bytes) {
  std::string out = encode_base64(bytes);
  std::erase(out, '=');
  std::ranges::replace(out, '+', '-');
  std::ranges::replace(out, '/', '_');
  return out;
}

std::string signature(const Jwt& jwt, std::string_view text) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  HMAC(EVP_get_digestbyname(("SHA" + jwt.algorithm.substr(2)).c_str()), jwt.secret.data(),
       static_cast<int>(jwt.secret.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest, &size);
  DROM_ASSERT(size > 0);
  return base64url({reinterpret_cast<const char*>(digest), size});
}

}  // namespace

std::string Jwt::token(WallTime now) const {
  Object claims;
  if (!issuer.empty()) claims.append("iss", issuer);
  if (!subject.empty()) claims.append("sub", subject);
  claims.append("iat", seconds_of(now) - kClockSkewSeconds);  // verifiers refuse a future time
  const std::string text =
      base64url(R"({"typ":"JWT","alg":")" + algorithm + "\"}") + "." + base64url(to_json(claims));
  return text + "." + signature(*this, text);
}

// The token's own header chooses nothing, and nothing is parsed before the signature is checked.
bool Jwt::accepts(std::string_view token, WallTime now) const {
  if (std::ranges::count(token, '.') != 2) return false;
  const std::string_view text = token.substr(0, token.rfind('.'));
  const std::string_view given = token.substr(text.size() + 1);
  const std::string right = signature(*this, text);
  if (given.size() != right.size() || CRYPTO_memcmp(given.data(), right.data(), given.size()) != 0)
    return false;
  std::string payload(text.substr(text.find('.') + 1));
  std::ranges::replace(payload, '-', '+');
  std::ranges::replace(payload, '_', '/');
  payload.append((4 - payload.size() % 4) % 4, '=');
  const Result<Value> parsed = parse_json(decode_base64(payload).value_or("null"));
  const Object* const claims = parsed ? parsed->as_object() : nullptr;
  if (!claims) return false;
  const auto is = [&](const char* name, const std::string& wanted) {
    return wanted.empty() || (claims->find(name) && claims->find(name)->raw() == wanted);
  };
  const auto second = static_cast<double>(seconds_of(now));
  const Value* const begin = claims->find("nbf");
  const Value* const end = claims->find("exp");
  return is("iss", issuer) && is("sub", subject) &&
         (!begin || begin->to_double().value_or(second + 1) <= second) &&
         (!end || end->to_double().value_or(0) > second);
}

}  // namespace drom::grpc
