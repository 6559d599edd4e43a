#include "login/token.hpp"

#include <algorithm>

#include "drom/base/json.hpp"
#include "login/crypto.hpp"

namespace drom::login {
namespace {

// Null unless it is an object.
Value object_in(std::string_view part) {
  Result<Value> parsed = parse_json(decode_base64url(part).value_or("null"));
  return parsed && parsed->is_object() ? std::move(*parsed) : Value();
}

bool is_for(const Value* named, const std::vector<std::string>& audiences) {
  if (std::ranges::count(audiences, "*") > 0) return true;
  if (!named) return audiences.empty();
  const auto is_ours = [&](const Value& one) {
    return one.is_text() && std::ranges::count(audiences, *one.as_text()) > 0;
  };
  return named->is_list() ? std::ranges::any_of(*named->as_list(), is_ours) : is_ours(*named);
}

}  // namespace

std::optional<Token> read_token(std::string_view text) {
  if (std::ranges::count(text, '.') != 2) return std::nullopt;
  const size_t first = text.find('.');
  const size_t last = text.rfind('.');
  const std::string_view signature = text.substr(last + 1);
  Token out{text.substr(0, last), object_in(text.substr(0, first)),
            object_in(text.substr(first + 1, last - first - 1)),
            decode_base64url(signature).value_or("")};
  // The signature does not cover its own spelling, so only one spelling is accepted.
  if (out.header.is_null() || out.claims.is_null() || out.header.as_object()->find("crit") ||
      encode_base64url(out.signature) != signature)
    return std::nullopt;
  return out;
}

std::string sign_token(const Object& claims, const Algorithm& algorithm, std::string_view secret) {
  const std::string text =
      encode_base64url(R"({"typ":"JWT","alg":")" + std::string(algorithm.name) + "\"}") + "." +
      encode_base64url(to_json(claims));
  return text + "." + encode_base64url(hmac(secret, text, algorithm.bits));
}

std::string_view claims_fault(const Token& token, const ClaimRules& rules, WallTime now) {
  using Seconds = std::chrono::duration<double>;
  const Object& claims = *token.claims.as_object();
  if (!rules.issuer.empty() && text_member(claims, "iss") != rules.issuer)
    return "the token is from another issuer";
  if (!rules.subject.empty() && text_member(claims, "sub") != rules.subject)
    return "the token has another subject";
  if (!is_for(claims.find("aud"), rules.audiences)) return "the token is for another audience";
  const double second = Seconds(now.time_since_epoch()).count();
  const double skew = Seconds(rules.clock_skew).count();
  const Value* const begin = claims.find("nbf");
  const Value* const end = claims.find("exp");
  if (!end && rules.needs_expiry) return "the token has no expiry";
  const bool ended = end && !(end->to_double().value_or(0) > second - skew);
  if (ended) return "the token has expired";
  const bool begun = !begin || begin->to_double().value_or(second + skew + 1) <= second + skew;
  return begun ? "" : "the token is not valid yet";
}

Signed check_signature(const Token& token, const Algorithm& algorithm, std::span<const Key> keys) {
  const std::string_view id = text_member(*token.header.as_object(), "kid");
  Signed out = Signed::unknown_key;
  for (const Key& key : keys) {
    const bool both_named = !id.empty() && !key.id.empty();
    if (both_named && key.id != id) continue;
    if (key.verifies(algorithm, token.signed_text, token.signature)) return Signed::yes;
    if (both_named) out = Signed::no;
  }
  return out;
}

}  // namespace drom::login
