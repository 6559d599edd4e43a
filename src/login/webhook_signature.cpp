#include "login/webhook_signature.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/lazy_library.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "drom/base/json.hpp"
#include "login/crypto.hpp"

namespace drom::login {
namespace {

constexpr std::string_view kKeyPrefix = "whsec_";

// The parts of a header that begin with `prefix`, without it.
std::vector<std::string_view> parts_after(std::string_view prefix, std::string_view text,
                                          char separator) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const size_t end = std::min(text.find(separator), text.size());
    const std::string_view part = trim(text.substr(0, end));
    if (part.starts_with(prefix)) out.push_back(part.substr(prefix.size()));
    text.remove_prefix(std::min(text.size(), end + 1));
  }
  return out;
}

struct SignedParts {
  std::vector<std::string_view> signatures;
  std::string before_body = {};
  std::string_view timestamp = {};
  std::string_view id = {};
};

// Svix, where the standard comes from, sends the same three fields under its own prefix.
bool is_of_svix(const Headers& headers) {
  return headers.text(signature_header(SignatureStyle::standard)).empty();
}

SignedParts signed_parts(SignatureStyle style, const Headers& headers) {
  const std::string_view field = signature_field(style, headers);
  if (style == SignatureStyle::github) return {parts_after("sha256=", field, ',')};
  if (style == SignatureStyle::stripe) {
    const std::vector<std::string_view> times = parts_after("t=", field, ',');
    const std::string_view time = times.size() == 1 ? times.front() : "";
    return {parts_after("v1=", field, ','), std::string(time) + ".", time};
  }
  const std::string_view id = headers.text(is_of_svix(headers) ? "svix-id" : "webhook-id");
  const std::string_view time =
      headers.text(is_of_svix(headers) ? "svix-timestamp" : "webhook-timestamp");
  // With a dot in the id, the start of a signed body could pass for the id and the time.
  if (id.empty() || id.find('.') != kNone) return {};
  return {parts_after("v1,", field, ' '), std::string(id).append(".").append(time).append("."),
          time, id};
}

}  // namespace

Result<std::vector<std::string>> signing_keys(std::string_view secrets, SecretFormat format) {
  if (Result<void> loaded = load_libraries("openssl"); !loaded) return loaded.error();
  std::vector<std::string> out;
  while (!secrets.empty()) {
    const std::string_view one = take_field(secrets, ' ');
    if (one.empty()) continue;
    const bool marked = one.starts_with(kKeyPrefix);
    std::optional<std::string> key;
    if (marked || format != SecretFormat::raw)
      key = decode_base64_key(one.substr(marked ? kKeyPrefix.size() : 0));
    const bool both = key && !marked && format == SecretFormat::either;
    if (!key && !marked) key = one;
    if (!key)
      return Error(ErrorKind::config, "secret begins with whsec_, but the rest is no base64");
    out.push_back(std::move(*key));
    if (both) out.emplace_back(one);
  }
  return out;
}

std::string signature(const std::vector<std::string>& keys, std::string_view id,
                      std::string_view timestamp, std::string_view body) {
  std::string text(id);
  text.append(".").append(timestamp).append(".").append(body);
  std::string out;
  for (const std::string& key : keys) {
    if (!out.empty()) out += ' ';
    out.append("v1,").append(encode_base64(hmac(key, text)));
  }
  return out;
}

std::string_view signature_header(SignatureStyle style) {
  if (style == SignatureStyle::github) return "X-Hub-Signature-256";
  return style == SignatureStyle::stripe ? "Stripe-Signature" : "webhook-signature";
}

std::string_view signature_field(SignatureStyle style, const Headers& headers) {
  const bool svix = style == SignatureStyle::standard && is_of_svix(headers);
  return headers.text(svix ? "svix-signature" : signature_header(style));
}

Result<SignatureRules> signature_rules(std::string_view style, std::string_view secret,
                                       milliseconds tolerance) {
  if (Result<void> loaded = load_libraries("openssl"); !loaded) return loaded.error();
  SignatureRules out;
  out.tolerance = tolerance;
  if (style == "github") {
    out.style = SignatureStyle::github;
    out.keys.emplace_back(secret);  // free text, so it can have spaces
  } else if (style == "stripe") {
    out.style = SignatureStyle::stripe;  // its key is the whole text, with "whsec_"
    for (const std::string_view one : parts_after("", secret, ' '))
      if (!one.empty()) out.keys.emplace_back(one);
  } else {
    Result<std::vector<std::string>> keys = signing_keys(secret, SecretFormat::either);
    if (!keys) return std::move(keys.error());
    out.keys = std::move(*keys);
  }
  if (out.keys.empty() || std::ranges::count(out.keys, "") > 0)
    return Error(ErrorKind::config, "secret is empty", "set it to the secret of the sender");
  return out;
}

Result<Object> check_webhook(const SignatureRules& rules, const Headers& headers,
                             std::string_view body, WallTime now) {
  const SignedParts parts = signed_parts(rules.style, headers);
  const bool timed = rules.style != SignatureStyle::github;
  int64_t sent = 0;
  if (parts.signatures.empty() || (timed && !to_number(parts.timestamp, sent)))
    return Error(ErrorKind::denied, "the headers of the signature are malformed");
  const std::string text = parts.before_body + std::string(body);
  const bool fits = std::ranges::any_of(rules.keys, [&](const std::string& key) {
    const std::string digest = hmac(key, text);
    const std::string right =
        rules.style == SignatureStyle::standard ? encode_base64(digest) : to_hex(digest);
    return std::ranges::any_of(parts.signatures,
                               [&](std::string_view given) { return same_secret(given, right); });
  });
  if (!fits) return Error(ErrorKind::denied, "the signature is wrong");
  Object out;
  if (!parts.id.empty()) out.append("id", Value(parts.id));
  if (rules.style == SignatureStyle::stripe) {  // the id of its event is in the signed body
    const Result<Value> event = parse_json(body);
    const Value* const id = event && event->is_object() ? event->as_object()->find("id") : nullptr;
    if (id && id->is_text()) out.append("id", *id);
  }
  if (!timed) return out;
  const int64_t second = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch()).count();
  const int64_t tolerance = std::chrono::ceil<std::chrono::seconds>(rules.tolerance).count();
  if (sent < second - tolerance || sent > second + tolerance)
    return Error(ErrorKind::denied, "the signed time is too far from now");
  out.append("timestamp", Value(sent));
  return out;
}

}  // namespace drom::login
