// The operations that read and write the rows of endpoints.
#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "drom/base/json.hpp"
#include "durable/work_support.hpp"

namespace drom::webhooks {
namespace {

constexpr std::string_view kHidden = "***";
constexpr std::string_view kSecretPrefix = "whsec_";
constexpr size_t kPatternsMax = 200;
constexpr int64_t kRateMax = 1'000'000;
constexpr int64_t kOldSecretMs = 24 * 3'600'000;

Value time_or_null(int64_t stored) {
  return stored > 0 ? Value(durable::moment_of(stored)) : Value();
}

Object endpoint_json(const EndpointRow& row) {
  List types;
  for (const std::string_view type : patterns_in(row.event_types))
    types.emplace_back(valid_utf8(type));
  Object headers;
  for (const auto& [name, value] : row.headers) headers.set(name, kHidden);
  return fields_of_json({{"id", valid_utf8(row.id)},
                         {"url", valid_utf8(row.url)},
                         {"description", valid_utf8(row.description)},
                         {"eventTypes", types},
                         {"headers", headers},
                         {"rateLimit", row.rate_limit},
                         {"state", row.state},
                         {"failingSince", time_or_null(row.failing_since)},
                         {"error", valid_utf8(row.fault.empty() ? row.last_error : row.fault)}});
}

Error locked_out(const EndpointRow& row) {
  return {ErrorKind::denied, row.label() + ": " + row.fault, "add that key to encryptionKey"};
}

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

Result<Value> stored_headers(const Loaded& call) {
  Value given = call.argument("headers");
  if (given.is_null() || given.as_object()->empty()) return Value();
  if (call.row && call.row->locked) return locked_out(*call.row);
  for (auto& [name, value] : given.object()) {
    if (value.raw() != kHidden) continue;
    const Value* const kept = call.row ? call.row->headers.find(name) : nullptr;
    if (!kept)
      return refusal(400, "*** keeps the value of a header, but the endpoint has no such header");
    value = *kept;
  }
  if (const Result<std::string> lines = lines_of_headers(*given.as_object()); !lines)
    return refusal(400, lines.error().what);
  return Value(call.keyring.seal(to_json(given)));
}

Result<Value> stored_types(const Value& given) {
  if (given.is_null()) return Value();
  const List& types = *given.as_list();
  const bool fit = types.size() <= kPatternsMax && std::ranges::all_of(types, [](const Value& one) {
                     return is_id(one.raw()) && patterns_in(one.raw()) == std::vector{one.raw()};
                   });
  if (!fit)
    return refusal(400,
                   "eventTypes takes up to 200 names without commas, blanks, quotes or brackets");
  return Value(separated(types, ",", &Value::raw));
}

// The columns that the arguments set.
async<Result<Object>> given_columns(Loaded& call) {
  Object out;
  if (call.arguments.find("url")) {
    const Result<void> fit = co_await call.service.check_url(call.argument("url").to_text());
    if (!fit) co_return refusal(400, fit.error().what);
    out.set("url", call.argument("url"));
  }
  if (call.argument("rateLimit").to_int() > kRateMax)
    co_return refusal(400, "rateLimit can be up to 1000000");
  const std::tuple<const char*, const char*, Result<Value>> others[] = {
      {"eventTypes", "event_types", stored_types(call.argument("eventTypes"))},
      {"headers", "headers", stored_headers(call)},
      {"rateLimit", "rate_limit", call.argument("rateLimit")},
      {"description", "description", call.argument("description")}};
  for (const auto& [field, column, value] : others) {
    if (!value) co_return value.error();
    if (call.arguments.find(field)) out.set(column, *value);
  }
  co_return out;
}

async<Result<void>> write_rows(Loaded& call, std::vector<sql::Command> commands) {
  const Result<std::vector<sql::Rows>> done =
      co_await sql::execute_all(call.caller, call.tables().database(), std::move(commands));
  if (!done) co_return done.error();
  call.service.queue().announce(call.caller.unit);
  co_return Result<void>();
}

async<Result<void>> write_and_wake(Loaded& call, std::string pattern, List params) {
  const Tables& tables = call.tables();
  params.insert(params.begin(), call.row->number);
  return write_rows(call, {{tables.text(std::move(pattern)), std::move(params)},
                           durable::end_waits(tables.syntax(), tables.queue(), call.row->number)});
}

async<Result<Value>> as_it_is_now(Loaded& call, Result<void> written) {
  if (!written) co_return written.error();
  const Result<std::vector<EndpointRow>> rows = co_await endpoints_of(call);
  if (!rows) co_return rows.error();
  if (rows->empty()) co_return refusal(404, "the endpoint was deleted meanwhile");
  co_return Value(endpoint_json(rows->front()));
}

async<Result<Value>> set_state(Loaded& call, const char* state) {
  List params{state};
  const Result<void> written = co_await update_endpoint(
      call, "state = $2, failing_since = NULL, last_error = NULL", std::move(params));
  co_return co_await as_it_is_now(call, written);
}

}  // namespace

// All of the customer's, or the one that the call names.
async<Result<std::vector<EndpointRow>>> endpoints_of(Loaded& call) {
  List params{call.customer};
  if (!call.endpoint.empty()) params.emplace_back(call.endpoint);
  const std::string text = std::string(EndpointRow::kSelect) + "WHERE customer = $1" +
                           (call.endpoint.empty() ? "" : " AND id = $2") + " ORDER BY seq + 0";
  const Result<std::vector<List>> rows =
      co_await call.tables().read(call.caller, text, std::move(params));
  if (!rows) co_return rows.error();
  std::vector<EndpointRow> out;
  for (const List& columns : *rows) {
    EndpointRow row(columns, call.keyring);
    // A database can ignore trailing blanks.
    if (row.customer != call.customer || (!call.endpoint.empty() && row.id != call.endpoint))
      continue;
    if (std::vector<sql::Command> writes = row.seal(call.tables(), call.keyring, false);
        !writes.empty()) {
      const Result<void> sealed = co_await write_rows(call, std::move(writes));
      if (!sealed) co_return sealed.error();
    }
    out.push_back(std::move(row));
  }
  co_return out;
}

async<Result<void>> update_endpoint(Loaded& call, std::string assignments, List params) {
  return write_and_wake(call,
                        "UPDATE {endpoints} SET " + std::move(assignments) + " WHERE seq = $1",
                        std::move(params));
}

async<Result<Value>> list_endpoints(Loaded& call) {
  const Result<std::vector<EndpointRow>> rows = co_await endpoints_of(call);
  if (!rows) co_return rows.error();
  List out;
  for (const EndpointRow& row : *rows) out.emplace_back(endpoint_json(row));
  co_return Value(std::move(out));
}

async<Result<Value>> add_endpoint(Loaded& call) {
  const Value given = call.argument("id");
  const std::string id = given.is_null() ? "ep_" + to_hex(random_bytes(8)) : given.to_text();
  if (!is_id(id) || id == "." || id == "..")
    co_return refusal(400, "id must have 1 to 200 bytes in one line");
  const Result<std::string> secret = chosen_secret(call);
  if (!secret) co_return secret.error();
  Result<Object> columns = co_await given_columns(call);
  if (!columns) co_return columns.error();
  const Result<std::vector<EndpointRow>> others = co_await endpoints_of(call);
  if (!others) co_return others.error();
  if (std::ranges::count(*others, id, &EndpointRow::id) > 0)
    co_return refusal(409, "the customer already has an endpoint with this id");
  if (const int64_t most = call.service.settings().endpoints_max; std::ssize(*others) >= most)
    co_return refusal(409, "a customer can have " + counted(most, "endpoint"));
  const auto column = [&](const char* name) {
    return columns->find(name) ? *columns->find(name) : Value();
  };
  std::vector<sql::Command> insert{
      {call.tables().text(
           "INSERT INTO {endpoints} (customer, id, secret, url, event_types, headers, rate_limit, "
           "description) VALUES ($1, $2, $3, $4, $5, $6, $7, $8)"),
       {call.customer, id, call.keyring.seal(*secret), column("url"), column("event_types"),
        column("headers"), column("rate_limit"), column("description")}}};
  const Result<void> written = co_await write_rows(call, std::move(insert));
  call.endpoint = id;
  Result<Value> out = co_await as_it_is_now(call, written);
  if (out) out->object().set("secret", *secret);
  co_return out;
}

async<Result<Value>> show_endpoint(Loaded& call) {
  const Tables& tables = call.tables();
  durable::Trip trip = tables.trip(call.caller);
  trip.commands.push_back(
      durable::count_waiting(tables.syntax(), tables.queue(), call.row->number));
  const Result<std::vector<List>> waiting = co_await tables.read(call.caller, std::move(trip));
  if (!waiting) co_return waiting.error();
  Object out = endpoint_json(*call.row);
  out.set("waiting", sql::integer(waiting->front()[0]));
  co_return Value(std::move(out));
}

async<Result<Value>> change_endpoint(Loaded& call) {
  Result<Object> columns = co_await given_columns(call);
  if (!columns) co_return columns.error();
  if (columns->empty()) co_return Value(endpoint_json(*call.row));
  std::string assignments;
  List params;
  for (const auto& [name, value] : *columns) {
    params.push_back(value);
    assignments +=
        (assignments.empty() ? "" : ", ") + name + " = $" + std::to_string(params.size() + 1);
  }
  const Result<void> written = co_await update_endpoint(call, assignments, std::move(params));
  co_return co_await as_it_is_now(call, written);
}

// The process that serves its line drops the deliveries.
async<Result<Value>> delete_endpoint(Loaded& call) {
  const Result<void> written =
      co_await write_and_wake(call, "DELETE FROM {endpoints} WHERE seq = $1", List());
  if (!written) co_return written.error();
  co_return Value();
}

async<Result<Value>> pause_endpoint(Loaded& call) { return set_state(call, "paused"); }

async<Result<Value>> resume_endpoint(Loaded& call) { return set_state(call, "active"); }

async<Result<Value>> show_secret(Loaded& call) {
  const EndpointRow& row = *call.row;
  if (row.locked) co_return locked_out(row);
  const int64_t until = row.old_secret_until > stored_time(call.now()) ? row.old_secret_until : 0;
  co_return Value(fields_of_json(
      {{"secret", valid_utf8(row.secret)}, {"oldSecretUntil", time_or_null(until)}}));
}

async<Result<Value>> rotate_secret(Loaded& call) {
  const Result<std::string> secret = chosen_secret(call);
  if (!secret) co_return secret.error();
  const int64_t until =
      stored_time(call.now()) + call.argument("keepOld").to_int().value_or(kOldSecretMs);
  List params{call.keyring.seal(*secret), until};
  // An old secret that no key opens would keep the endpoint locked.
  const std::string old = call.row->locked ? "NULL" : "secret";
  const Result<void> written = co_await update_endpoint(
      call, "old_secret = " + old + ", secret = $2, old_secret_until = $3", std::move(params));
  if (!written) co_return written.error();
  co_return Value(fields_of_json({{"secret", *secret}, {"oldSecretUntil", time_or_null(until)}}));
}

}  // namespace drom::webhooks
