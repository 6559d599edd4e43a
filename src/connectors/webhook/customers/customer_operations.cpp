// The operations on a customer as a whole, and those that need none.
#include "base/hex.hpp"
#include "connectors/webhook/customers/erasure.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "login/crypto.hpp"

namespace drom::webhooks {
namespace {

constexpr int64_t kLinkMs = 3'600'000;

// Logs of endpoints that SQL has deleted, or given to another customer.
async<Result<void>> erase_other_logs(Loaded& call) {
  for (int64_t after = 0;;) {
    const Result<std::map<int64_t, std::string>> logged =
        co_await logged_endpoints(call.tables(), call.caller, after);
    if (!logged) co_return logged.error();
    if (logged->empty()) co_return Result<void>();
    for (const auto& [endpoint, customer] : *logged) {
      after = endpoint;
      if (customer != call.customer) continue;
      const Result<bool> all =
          co_await erase_log(call.tables(), call.caller, endpoint, INT64_MAX, customer);
      if (!all) co_return all.error();
    }
  }
}

}  // namespace

// The table has only digests, so a copy of it opens no page.
async<Result<Value>> make_link(Loaded& call) {
  const std::string& page = call.service.settings().portal_url;
  if (page.empty())
    co_return refusal(409, "links need the option portalUrl of the bean " + call.tables().name());
  const std::string token = login::encode_base64url(random_bytes(32));
  const WallTime end =
      call.now() + milliseconds(call.argument("validFor").to_int().value_or(kLinkMs));
  List params{to_hex(login::sha256(token)), call.customer, stored_time(end)};
  std::string insert = "INSERT INTO {links} (digest, customer, expires_at) VALUES ($1, $2, $3)";
  if (const Value back = call.argument("returnUrl"); !back.is_null()) {
    if (!back.raw().starts_with("https://") && !back.raw().starts_with("http://"))
      co_return refusal(400, "returnUrl must begin with https:// or http://");
    params.push_back(back);
    insert =
        "INSERT INTO {links} (digest, customer, expires_at, return_url) VALUES ($1, $2, $3, $4)";
  }
  const Result<sql::Rows> stored = co_await sql::execute(
      call.caller, call.tables().database(), call.tables().text(insert), std::move(params));
  if (!stored) co_return stored.error();
  co_return Value(fields_of_json({{"url", page + "#" + token}, {"expiresAt", end}}));
}

async<Result<Link>> link_of_token(Service& service, Exchange& caller, std::string token) {
  const Result<void> ready = co_await service.prepare();
  if (!ready) co_return ready.error();
  List params{to_hex(login::sha256(token)), stored_time(service.now())};
  const Result<std::vector<List>> rows = co_await service.tables().read(
      caller, "SELECT customer, return_url FROM {links} WHERE digest = $1 AND expires_at > $2",
      std::move(params));
  if (!rows) co_return rows.error();
  co_return rows->empty() ? Link() : Link{rows->front()[0].to_text(), rows->front()[1].to_text()};
}

// The links go first, so that the customer adds nothing meanwhile. After an error it can be repeated.
async<Result<Value>> delete_customer(Loaded& call) {
  List params{call.customer};
  const Result<sql::Rows> unlinked = co_await sql::execute(
      call.caller, call.tables().database(),
      call.tables().text("DELETE FROM {links} WHERE {EXACT customer = $1}"), std::move(params));
  if (!unlinked) co_return unlinked.error();
  Result<std::vector<EndpointRow>> rows = co_await endpoints_of(call);
  if (!rows) co_return rows.error();
  for (EndpointRow& row : *rows) {
    call.row = std::move(row);
    const Result<void> erased = co_await erase_endpoint(call, INT64_MAX);
    if (!erased) co_return erased.error();
  }
  const Result<void> erased = co_await erase_other_logs(call);
  if (!erased) co_return erased.error();
  co_return Value();
}

async<Result<Value>> list_event_types(Loaded& call) {
  List out;
  for (const EventType& type : call.service.settings().catalogue.types())
    out.emplace_back(fields_of_json(
        {{"name", type.name}, {"description", type.description}, {"example", type.example}}));
  co_return Value(std::move(out));
}

async<Result<Value>> claim_database(Loaded& call) {
  const Result<std::string> home = co_await call.service.guard().claim(call.caller);
  if (!home) co_return home.error();
  co_return Value(fields_of_json({{"sendsFrom", home->empty() ? "any process" : *home}}));
}

}  // namespace drom::webhooks
