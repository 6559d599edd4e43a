#include "connectors/grpc/jwt.hpp"

#include "login/token.hpp"

namespace drom::grpc {

std::string Jwt::token(WallTime now) const {
  constexpr int64_t kClockSkewSeconds = 5;  // verifiers refuse a future time
  const int64_t second = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
  Object claims;
  if (!issuer.empty()) claims.append("iss", issuer);
  if (!subject.empty()) claims.append("sub", subject);
  claims.append("iat", second - kClockSkewSeconds);
  return login::sign_token(claims, *login::find_algorithm(algorithm), secret);
}

// The token's own header chooses nothing. Camel's tokens have no expiry.
bool Jwt::accepts(std::string_view token, WallTime now) const {
  const std::optional<login::Token> read = login::read_token(token);
  const login::Key key{.secret = secret};
  const login::ClaimRules rules{
      .issuer = issuer, .subject = subject, .audiences = {"*"}, .needs_expiry = false};
  return read &&
         key.verifies(*login::find_algorithm(algorithm), read->signed_text, read->signature) &&
         login::claims_fault(*read, rules, now).empty();
}

}  // namespace drom::grpc
