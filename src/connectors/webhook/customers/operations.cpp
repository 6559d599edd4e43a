#include "connectors/webhook/customers/operations.hpp"

#include "base/moment.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "durable/work_support.hpp"
#include "expr/guess.hpp"

namespace drom::webhooks {
namespace {

using Type = Field::Type;

constexpr size_t kArgumentBytesMax = 8192;
constexpr milliseconds kValidMax = std::chrono::hours(24 * 365);

bool is_fit_text(const Value& value) {
  return value.is_text() && value.raw().size() <= kArgumentBytesMax &&
         durable::is_storable_text(value.raw());
}

// nullopt: it is no such value.
std::optional<Value> converted(const Value& value, Type type) {
  switch (type) {
    case Type::text: return is_fit_text(value) ? std::optional(value) : std::nullopt;
    case Type::number: {
      const int64_t number = value.to_int().value_or(-1);
      return number < 0 ? std::nullopt : std::optional(Value(number));
    }
    case Type::texts:
      if (!value.is_list() || !std::ranges::all_of(*value.as_list(), is_fit_text)) break;
      return value;
    case Type::text_map:
      if (!value.is_object() ||
          !std::ranges::all_of(*value.as_object(), is_fit_text, &Object::Entry::second))
        break;
      return value;
    case Type::time: {
      const Result<WallTime> time = to_moment(value);
      return time ? std::optional(Value(stored_time(*time))) : std::nullopt;
    }
    case Type::duration: {
      const Result<milliseconds> time = parse_duration(value.to_text());
      if (!time || time->count() < 0 || *time > kValidMax) break;
      return Value(int64_t{time->count()});
    }
  }
  return std::nullopt;
}

// Many APIs count such a time in seconds.
Result<void> check_unit(const Field& field, const Value& value, const Call& call) {
  if (field.type != Type::duration || value.to_int().value_or(0) == 0) return {};
  Result<void> allowed =
      guessed({call.service.shard().env, call.route, call.step}, Guess::unclear_time,
              std::string(field.name) +
                  " is a number without a unit, which counts as milliseconds, not seconds",
              "send it with its unit, such as 3600s or 1h");
  if (!allowed) allowed.error().status = 400;
  return allowed;
}

Result<void> check_arguments(const Operation& operation, Call& call) {
  Object& arguments = call.arguments;
  static constexpr std::array kExpected{"a text of up to 8 KB",
                                        "a whole number from 0",
                                        "a list of texts",
                                        "an object of texts",
                                        "a time such as 2026-12-01T08:00:00Z",
                                        "a duration such as 24h, of up to a year"};
  for (auto& [name, value] : arguments) {
    const auto field = std::ranges::find_if(operation.fields,
                                            [&name](const Field& one) { return name == one.name; });
    if (field == operation.fields.end())
      return refusal(
          400, "there is no field '" + abbreviated(valid_utf8(name), 40, 37) + "'; expected " +
                   (operation.fields.empty() ? "none"
                                             : separated(operation.fields, ", ", &Field::name)));
    if (value.is_null()) continue;
    std::optional<Value> fitting = converted(value, field->type);
    if (!fitting)
      return refusal(400, name + " must be " + kExpected.at(static_cast<size_t>(field->type)));
    if (Result<void> allowed = check_unit(*field, value, call); !allowed) return allowed;
    value = std::move(*fitting);
  }
  for (const Field& field : operation.fields)
    if (const Value* const value = arguments.find(field.name);
        field.required && (!value || value->is_null()))
      return refusal(400, std::string(field.name) + " is required");
  return {};
}

std::vector<Operation> all_operations() {
  const auto with = [](std::vector<Field> fields) {
    fields.insert(
        fields.end(),
        {{"eventTypes", Type::texts, "The types that it gets; * stands for any text. None: all."},
         {"headers", Type::text_map,
          "Further headers of each request. Answers show *** for a value, which keeps it."},
         {"login", Type::text_map,
          "type basic with username and password, or type oauth2 with tokenUrl, clientId, "
          "clientSecret, and perhaps scope, audience, resource and clientAuth (basic or body). "
          "Answers show *** for a secret, which keeps it. Empty: none."},
         {"rateLimit", Type::number, "The most requests a second; 0: no limit."},
         {"description", Type::text, "A text for people."}});
    return fields;
  };
  const Field secret{"secret", Type::text,
                     "whsec_ and 24 to 64 bytes in base64; by default a random one."};
  const char* const url = "Where the events go.";
  return {
      {"list", "GET", "/endpoints", "Lists the endpoints of a customer", "Endpoint[]",
       list_endpoints},
      {"add", "POST", "/endpoints", "Adds an endpoint, and shows its secret", "Endpoint",
       add_endpoint,
       with({{"url", Type::text, url, true},
             {"id", Type::text, "Names it among those of its customer; by default a random one."},
             secret}),
       201},
      {"show", "GET", "/endpoints/{endpoint}", "Shows an endpoint, and how many deliveries wait",
       "Endpoint", show_endpoint},
      {"change", "PATCH", "/endpoints/{endpoint}", "Changes the given fields of an endpoint",
       "Endpoint", change_endpoint, with({{"url", Type::text, url}})},
      {"delete",
       "DELETE",
       "/endpoints/{endpoint}",
       "Deletes an endpoint with its backlog and its log",
       "",
       delete_endpoint,
       {},
       204},
      {"pause", "POST", "/endpoints/{endpoint}/pause", "Lets its deliveries wait", "Endpoint",
       pause_endpoint},
      {"resume", "POST", "/endpoints/{endpoint}/resume", "Makes it active, and its retries due",
       "Endpoint", resume_endpoint},
      {"lock",
       "POST",
       "/endpoints/{endpoint}/lock",
       "Keeps its customer from changing its state or its rate limit",
       "Endpoint",
       lock_endpoint,
       {},
       200,
       false},
      {"unlock",
       "POST",
       "/endpoints/{endpoint}/unlock",
       "Takes that lock away",
       "Endpoint",
       unlock_endpoint,
       {},
       200,
       false},
      {"secret", "GET", "/endpoints/{endpoint}/secret", "Shows its secret", "Secret", show_secret},
      {"rotate",
       "POST",
       "/endpoints/{endpoint}/secret",
       "Gives it a new secret",
       "Secret",
       rotate_secret,
       {secret,
        {"keepOld", Type::duration,
         "For how long the old secret signs too; by default 24h. 0s also ends all earlier ones."}}},
      {"test",
       "POST",
       "/endpoints/{endpoint}/test",
       "Sends a test event at once, and shows the answer",
       "Attempt",
       test_endpoint,
       {{"eventType", Type::text, "Sends the example of this type of the catalogue."}}},
      {"attempts",
       "GET",
       "/endpoints/{endpoint}/attempts",
       "Lists its attempts, newest first",
       "Attempt[]",
       list_attempts,
       {{"outcome", Type::text, "Only `failed`: the deliveries that were given up."},
        {"event", Type::text, "Only those of the events with this id, or else this type or key."},
        {"before", Type::number, "Only those with a lower id: the next page."},
        {"limit", Type::number, "How many; by default 50, at most 500."}}},
      {"attempt", "GET", "/endpoints/{endpoint}/attempts/{attempt}",
       "Shows an attempt with its request", "Attempt", show_attempt},
      {"resend",
       "POST",
       "/endpoints/{endpoint}/attempts/{attempt}/resend",
       "Sends the event of an attempt again",
       "Queued",
       resend_attempt,
       {},
       202},
      {"recover",
       "POST",
       "/endpoints/{endpoint}/recover",
       "Sends all again that has failed since a time",
       "Queued",
       resend_failed,
       {{"since", Type::time, "When the first of them was given up.", true}},
       202},
      {"link",
       "POST",
       "/links",
       "Makes a link to the customer's page",
       "Link",
       make_link,
       {{"validFor", Type::duration, "When it expires; by default 1h."},
        {"returnUrl", Type::text, "The page has a link back to this address."}},
       201,
       false},
      {"delete-customer",
       "DELETE",
       "",
       "Deletes the endpoints of a customer, with their backlogs and logs, and its links",
       "",
       delete_customer,
       {},
       204,
       false},
      {"types",
       "GET",
       "/event-types",
       "Lists the catalogue of event types",
       "EventType[]",
       list_event_types,
       {},
       200,
       true,
       false},
      {"claim",
       "",
       "",
       "Lets this environment send from this database, and no other",
       "",
       claim_database,
       {},
       200,
       false,
       false},
  };
}

}  // namespace

std::span<const Operation> operations() {
  static const std::vector<Operation> all = all_operations();
  return all;
}

Error refusal(int status, std::string what) {
  Error out(ErrorKind::data, std::move(what));
  out.status = static_cast<uint16_t>(status);
  return out;
}

Object fields_of_json(std::initializer_list<std::pair<std::string_view, Value>> fields) {
  Object out;
  for (const auto& [name, value] : fields) out.set(name, value);
  return out;
}

async<Result<Value>> perform(const Operation& operation, Call call) {
  if (operation.has_customer && !is_id(call.customer))
    co_return refusal(400, "a customer has 1 to 200 bytes in one line");
  if (Result<void> fit = check_arguments(operation, call); !fit) co_return fit.error();
  const Result<void> ready = co_await call.service.prepare();
  if (!ready) co_return ready.error();
  const Result<std::shared_ptr<const Keyring>> keyring = co_await call.service.keyring();
  if (!keyring) co_return keyring.error();
  Loaded loaded{std::move(call), **keyring};
  const auto leave = [](Loaded* ended) {
    if (ended->own_unit) ended->caller.unit = nullptr;
  };
  const std::unique_ptr<Loaded, decltype(leave)> joined(&loaded, leave);
  if (operation.path.find("{endpoint}") != kNone) {
    const Result<void> found = co_await load_endpoint(loaded);
    if (!found) co_return found.error();
  }
  Result<Value> out = co_await operation.run(loaded);
  // A refusal has changed nothing. On MySQL a rollback could deadlock those who wait for the turn.
  if (!out && out.error().status == 0) co_return out;
  const Result<void> committed = co_await end_turn(loaded);
  if (!committed) co_return committed.error();
  co_return out;
}

async<Result<void>> load_endpoint(Loaded& call) {
  Result<std::vector<EndpointRow>> found = std::vector<EndpointRow>();
  if (is_id(call.endpoint)) found = co_await endpoints_of(call);
  if (!found) co_return found.error();
  if (found->empty()) co_return refusal(404, "the customer has no such endpoint");
  call.row = std::move(found->front());
  co_return Result<void>();
}

async<Result<void>> take_turn(Loaded& call) {
  sql::Database& database = call.tables().database();
  if (!call.caller.unit) {
    call.own_unit = std::make_unique<UnitOfWork>();
    durable::use_read_committed(*call.own_unit, database);
    call.caller.unit = call.own_unit.get();
  }
  durable::Trip trip = call.tables().trip(call.caller);
  trip.take_turn(call.tables().queue());
  // SQLite has no such statement: its transactions take turns by themselves.
  if (!trip.commands.empty()) {
    const Result<std::vector<sql::Rows>> taken =
        co_await sql::execute_all(call.caller, database, std::move(trip.commands));
    if (!taken) co_return taken.error();
  }
  if (call.row) co_return co_await load_endpoint(call);
  co_return Result<void>();
}

async<Result<void>> end_turn(Loaded& call) {
  const std::unique_ptr<UnitOfWork> unit = std::move(call.own_unit);
  if (!unit) co_return Result<void>();
  call.caller.unit = nullptr;
  co_return co_await unit->commit();
}

std::optional<Error> barred_by_lock(const Loaded& call, const EndpointRow& row, const char* what) {
  if (!call.by_customer || !row.locked_by_operator) return std::nullopt;
  return refusal(403, "the sender has locked the endpoint " + valid_utf8(row.id) +
                          ", so only the sender can " + what);
}

Error locked_out(const EndpointRow& row) {
  return {ErrorKind::denied, row.label() + ": " + row.fault, "add that key to encryptionKey"};
}

Value time_or_null(int64_t stored) {
  return stored > 0 ? Value(durable::moment_of(stored)) : Value();
}

}  // namespace drom::webhooks
