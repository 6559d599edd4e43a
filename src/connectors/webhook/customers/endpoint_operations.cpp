// The operations that read and write the rows of endpoints.
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "connectors/webhook/customers/erasure.hpp"
#include "connectors/webhook/customers/operations.hpp"
#include "drom/base/json.hpp"
#include "durable/work_support.hpp"

namespace drom::webhooks {
namespace {

constexpr std::string_view kHidden = "***";
constexpr size_t kPatternsMax = 200;
constexpr int64_t kRateMax = 1'000'000;
constexpr int64_t kErasedInRequest = 50'000;  // rows

Object endpoint_json(const Loaded& call, const EndpointRow& row) {
  List types;
  for (const std::string_view type : patterns_in(row.event_types))
    types.emplace_back(valid_utf8(type));
  Object headers;
  for (const auto& [name, value] : row.headers) headers.set(name, kHidden);
  Object login = row.login;
  for (auto& [name, value] : login)
    if (!is_plain_login_field(name)) value = kHidden;
  std::string error = row.fault.empty() ? row.last_error : row.fault;
  // SQL can have written a type that the API would refuse.
  if (const Result<void> known =
          call.service.settings().catalogue.check(patterns_in(row.event_types));
      error.empty() && !known)
    error = known.error().what;
  return fields_of_json({{"id", valid_utf8(row.id)},
                         {"url", valid_utf8(row.url)},
                         {"description", valid_utf8(row.description)},
                         {"eventTypes", types},
                         {"headers", headers},
                         {"login", login},
                         {"rateLimit", row.rate_limit},
                         {"state", row.state},
                         {"locked", row.locked_by_operator},
                         {"failingSince", time_or_null(row.failing_since)},
                         {"error", valid_utf8(error)}});
}

// The headers or the login as they will be: the argument, in which *** keeps a value, or the stored.
Result<Object> merged(const Loaded& call, const std::string& field, Object EndpointRow::* member) {
  const Object stored = call.row ? (*call.row).*member : Object();
  if (!call.arguments.find(field)) return stored;
  const Value given = call.argument(field);
  Object out = given.is_null() ? Object() : *given.as_object();
  if (!out.empty() && call.row && call.row->locked) return locked_out(*call.row);
  for (auto& [name, value] : out) {
    if (value.raw() != kHidden) continue;
    const Value* const kept = stored.find(name);
    if (!kept)
      return refusal(400, "*** keeps a value of " + field + ", but the endpoint has none for '" +
                              abbreviated(name, 40, 37) + "'");
    if (field == "login" && login_field(out, "tokenUrl") != login_field(stored, "tokenUrl"))
      return refusal(400, "a login with another tokenUrl needs its secret again");
    value = *kept;
  }
  return out;
}

async<Result<void>> add_headers_and_login(Loaded& call, Object& columns) {
  if (!call.arguments.find("headers") && !call.arguments.find("login")) co_return Result<void>();
  const Result<Object> headers = merged(call, "headers", &EndpointRow::headers);
  const Result<Object> login = merged(call, "login", &EndpointRow::login);
  if (!headers || !login) co_return headers ? login.error() : headers.error();
  const Result<std::string> lines =
      lines_of_headers(*headers, *login, call.service.settings().names);
  if (!lines) co_return refusal(400, lines.error().what);
  const auto sealed = [&](const Object& plain) {
    return plain.empty() ? Value() : Value(call.keyring.seal(to_json(plain)));
  };
  if (call.arguments.find("headers")) columns.set("headers", sealed(*headers));
  if (!call.arguments.find("login")) co_return Result<void>();
  if (std::string url(login_field(*login, "tokenUrl")); !url.empty()) {
    const Result<void> fit = co_await call.service.check_url(std::move(url), "tokenUrl");
    if (!fit) co_return refusal(400, fit.error().what);
  }
  columns.set("login", sealed(*login));
  co_return Result<void>();
}

Result<Value> stored_types(const Loaded& call) {
  const Value given = call.argument("eventTypes");
  if (given.is_null()) return Value();
  const List& types = *given.as_list();
  if (types.size() > kPatternsMax || !std::ranges::all_of(types, is_pattern, &Value::raw))
    return refusal(400,
                   "eventTypes takes up to 200 names without commas, blanks, quotes or brackets");
  // It can keep a type that has left the catalogue.
  const std::vector<std::string_view> had =
      patterns_in(call.row ? std::string_view(call.row->event_types) : "");
  std::vector<std::string_view> added;
  for (const Value& type : types)
    if (std::ranges::count(had, type.raw()) == 0) added.push_back(type.raw());
  if (const Result<void> known = call.service.settings().catalogue.check(added); !known)
    return refusal(400, known.error().what);
  const std::string text = separated(types, ",", &Value::raw);
  // It must not read as a list in braces.
  return Value(text.starts_with('{') || text.starts_with('(') ? text + "," : text);
}

// Otherwise whoever has a link could send a login that the page hides to a server of their own.
bool takes_login_elsewhere(const Loaded& call) {
  const Result<http::Url> url = http::parse_url(call.argument("url").to_text());
  if (!call.by_customer || !call.row || call.row->login.empty() || !url) return false;
  const http::Target& known = call.row->target.target;
  if (url->target.authority() == known.authority() && url->target.tls == known.tls) return false;
  const Value login = call.argument("login");
  return !call.arguments.find("login") ||
         (login.is_object() && std::ranges::any_of(*login.as_object(), [](const auto& field) {
            return field.second.raw() == kHidden;
          }));
}

// The columns that the arguments set.
async<Result<Object>> given_columns(Loaded& call) {
  Object out;
  if (call.arguments.find("url")) {
    const Result<void> fit = co_await call.service.check_url(call.argument("url").to_text());
    if (!fit) co_return refusal(400, fit.error().what);
    if (takes_login_elsewhere(call))
      co_return refusal(400, "a URL on another server needs the secret of the login again");
    out.set("url", call.argument("url"));
  }
  if (call.argument("rateLimit").to_int() > kRateMax)
    co_return refusal(400, "rateLimit can be up to 1000000");
  const std::tuple<const char*, const char*, Result<Value>> others[] = {
      {"eventTypes", "event_types", stored_types(call)},
      {"rateLimit", "rate_limit", call.argument("rateLimit")},
      {"description", "description", call.argument("description")}};
  for (const auto& [field, column, value] : others) {
    if (!value) co_return value.error();
    if (call.arguments.find(field)) out.set(column, *value);
  }
  const Result<void> added = co_await add_headers_and_login(call, out);
  if (!added) co_return added.error();
  co_return out;
}

async<Result<void>> write_rows(Loaded& call, std::vector<sql::Command> commands) {
  const Result<std::vector<sql::Rows>> done =
      co_await call.tables().write(call.caller, std::move(commands));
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
  co_return Value(endpoint_json(call, rows->front()));
}

async<Result<Value>> set_state(Loaded& call, const char* state) {
  if (const auto barred = barred_by_lock(call, call.named(), "pause or resume it"))
    co_return *barred;
  List params{state};
  const Result<void> written = co_await update_endpoint(
      call, "state = $2, failing_since = NULL, last_error = NULL", std::move(params));
  co_return co_await as_it_is_now(call, written);
}

async<Result<Value>> set_lock(Loaded& call, int64_t locked) {
  std::vector<sql::Command> update{
      {call.tables().text("UPDATE {endpoints} SET locked = $2 WHERE seq = $1"),
       {call.named().number, locked}}};
  const Result<void> written = co_await write_rows(call, std::move(update));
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
    EndpointRow row = call.service.read_row(columns, call.keyring);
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
  for (const EndpointRow& row : *rows) out.emplace_back(endpoint_json(call, row));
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
  const Result<void> turn = co_await take_turn(call);
  if (!turn) co_return turn.error();
  const Result<std::vector<EndpointRow>> others = co_await endpoints_of(call);
  if (!others) co_return others.error();
  // A second endpoint with the same URL would undo a pause or a limit.
  for (const EndpointRow& other : *others)
    if (const auto barred = barred_by_lock(call, other, "add another")) co_return *barred;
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
  if (!column("login").is_null())
    insert.push_back(
        {call.tables().text(
             "UPDATE {endpoints} SET login = $3 WHERE customer = $1 AND {EXACT id = $2} AND {EXACT customer = $1}"),
         {call.customer, id, column("login")}});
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
  Object out = endpoint_json(call, *call.row);
  out.set("waiting", sql::integer(waiting->front()[0]));
  co_return Value(std::move(out));
}

async<Result<Value>> change_endpoint(Loaded& call) {
  Result<Object> columns = co_await given_columns(call);
  if (!columns) co_return columns.error();
  if (const auto barred = barred_by_lock(call, call.named(), "change its rate limit")) {
    const Value* const limit = columns->find("rate_limit");
    if (limit && sql::integer(*limit) != call.named().rate_limit) co_return *barred;
  }
  if (columns->empty()) co_return Value(endpoint_json(call, *call.row));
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

// The process that serves its line drops the deliveries that are left.
async<Result<void>> erase_endpoint(Loaded& call, int64_t rows_max) {
  const int64_t number = call.named().number;
  const Result<void> written =
      co_await write_and_wake(call, "DELETE FROM {endpoints} WHERE seq = $1", List());
  if (!written) co_return written;
  const http::ClientOptions& client = call.service.settings().client;
  call.service.deleted.emplace_back(
      call.service.shard().clock.steady() + client.connect_timeout + 2 * client.response_timeout,
      number);
  Result<bool> erased = co_await erase_backlog(call.tables(), call.caller, number, rows_max);
  if (erased) erased = co_await erase_log(call.tables(), call.caller, number, rows_max);
  if (!erased) co_return erased.error();
  co_return Result<void>();
}

async<Result<Value>> delete_endpoint(Loaded& call) {
  if (const auto barred = barred_by_lock(call, call.named(), "delete it")) co_return *barred;
  const Result<void> erased = co_await erase_endpoint(call, kErasedInRequest);
  if (!erased) co_return erased.error();
  co_return Value();
}

async<Result<Value>> pause_endpoint(Loaded& call) { return set_state(call, "paused"); }

async<Result<Value>> resume_endpoint(Loaded& call) { return set_state(call, "active"); }

async<Result<Value>> lock_endpoint(Loaded& call) { return set_lock(call, 1); }

async<Result<Value>> unlock_endpoint(Loaded& call) { return set_lock(call, 0); }

}  // namespace drom::webhooks
