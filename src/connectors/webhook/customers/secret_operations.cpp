// The operations on the secrets that sign an endpoint's requests.
#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "drom/base/json.hpp"

namespace drom::webhooks {
namespace {

constexpr std::string_view kSecretPrefix = "whsec_";
constexpr int64_t kOldSecretMs = int64_t{24} * 3'600'000;
constexpr size_t kOldSecretsMax = 10;

// The old secrets that have an end, and have not reached it.
Object still_signing(const Loaded& call, const EndpointRow& row) {
  Object out;
  for (const EndpointRow::OldSecret& old : row.old_secrets)
    if (old.until > stored_time(call.now())) out.set(old.text, old.until);
  return out;
}

Value secret_json(const Loaded& call, const EndpointRow& row) {
  List ends;
  for (const auto& [text, until] : still_signing(call, row))
    ends.push_back(time_or_null(sql::integer(until)));
  const int64_t until = row.old_secret_until > stored_time(call.now()) ? row.old_secret_until : 0;
  return fields_of_json({{"secret", valid_utf8(row.secret)},
                         {"oldSecretUntil", time_or_null(until)},
                         {"oldSecretsUntil", ends}});
}

}  // namespace

Result<std::string> chosen_secret(const Loaded& call) {
  const Value given = call.argument("secret");
  if (given.is_null()) return std::string(kSecretPrefix) + encode_base64(random_bytes(32));
  const std::string_view text = given.raw();
  const std::string key = text.starts_with(kSecretPrefix)
                              ? decode_base64(text.substr(kSecretPrefix.size())).value_or("")
                              : "";
  if (key.size() >= 24 && key.size() <= 64) return std::string(text);
  return refusal(400, "secret must be whsec_ and 24 to 64 bytes in base64");
}

async<Result<Value>> show_secret(Loaded& call) {
  const EndpointRow& row = call.named();
  if (row.locked) co_return locked_out(row);
  co_return secret_json(call, row);
}

async<Result<Value>> rotate_secret(Loaded& call) {
  const Result<std::string> secret = chosen_secret(call);
  if (!secret) co_return secret.error();
  Result<void> done = co_await take_turn(call);
  if (!done) co_return done.error();
  const int64_t keep = call.argument("keepOld").to_int().value_or(kOldSecretMs);
  const int64_t until = stored_time(call.now()) + keep;
  List params{call.keyring.seal(*secret), until};
  // An old secret that no key opens would keep the endpoint locked.
  std::string assignments = std::string("old_secret = ") +
                            (call.named().locked ? "NULL" : "secret") +
                            ", secret = $2, old_secret_until = $3, older_secrets = $4";
  // A receiver that has missed so many changes most likely has one of the first.
  Object older;
  for (const auto& [text, end] : still_signing(call, call.named()))
    if (keep > 0 && older.size() + 1 < kOldSecretsMax) older.set(text, end);
  params.push_back(older.empty() ? Value() : Value(call.keyring.seal(to_json(older))));
  done = co_await update_endpoint(call, std::move(assignments), std::move(params));
  if (done) done = co_await load_endpoint(call);
  if (!done) co_return done.error();
  Value out = secret_json(call, call.named());
  out.object().set("secret", *secret);
  out.object().set("oldSecretUntil", time_or_null(until));
  co_return out;
}

}  // namespace drom::webhooks
