#include "admin/api_spec.hpp"

#include <algorithm>

#include "admin/api_json.hpp"
#include "base/utf8.hpp"
#include "config/option_value.hpp"
#include "drom/base/json.hpp"

namespace drom::admin {
namespace {

constexpr size_t kTextMax = 2000;
constexpr int64_t kNumberMax = 253'402'300'800'000;  // as a time: the year 10000

// `fields` is a list of NAME or NAME:TYPE, and a ? after the name makes it optional. A type is text
// (the default), payload (a text of any size), int, number, bool, time (null if unknown), map (of
// texts), object, a|b, [TYPE], or the name of a shape, where a ? at the end allows null.
struct Shape {
  std::string_view name, fields;
};

constexpr Shape kShapes[] = {
    {"Problem", "error:Fault"},
    {"Fault", "code, message, hint"},
    {"Info",
     "name, version, host, pid:int, started:int, now:int, threads:int, running:bool, "
     "mayWrite:bool, history:Switch"},
    {"Switch", "on:bool, setting"},
    {"Routes",
     "now:int, routes:[Route], limits?:[Limit], loopSeconds?:number, guesses?:[Guess], "
     "stalls?:[Stall]"},
    {"Stall", "route, store, seconds:int, what, error"},
    {"Guess", "code, rule, route, location, what, hint, count:int, refused:bool"},
    {"Limit", "subject, option, size:int, advice?, lines?"},
    {"Readings", "readings:[Reading]"},
    {"Reading", "now:int, routes:[Totals]"},
    {"Totals", "id, count:int, errors:int, seconds:number"},
    {"Route",
     "id, place, state:starting|started|stopping|stopped|suspended|failed, from, trouble, setAside:[text], "
     "count:int, errors:int, seconds:number, redelivered:int, calls:[text], steps?:[Step]"},
    {"Step",
     "place, id, name, label, parent, branch, location, count:int, errors:int, seconds:number"},
    {"RouteOrder", "id, action:suspend|resume, dryRun?:bool, actor?, reason?"},
    {"Breakers", "breakers:[object]"},
    {"BreakerOrder", "name, state:held open|closed|held closed, actor?, reason?"},
    {"Nodes", "nodes:[Node]"},
    {"Node", "host, pid:int, owner, self:bool, holds:[text], url?"},
    {"Stores", "now:int, countMax:int, stores:[Store], warnings?:[text], problems:[text]"},
    {"Store",
     "id, kind, name, source, actions:[Action], targets:[text], counts:Counts, "
     "atLeast:[Phase], oldest:time, note, trouble"},
    {"Action", "name, phases:[Phase], destroys:bool, offered:bool"},
    {"Counts",
     "open:int, scheduled:int, due:int, running:int, retrying:int, parked:int, dead:int, done:int"},
    {"Items", "items:[Item], next"},
    {"Item",
     "store, id, key, type, state, phase:Phase, error, cause, attempts:int, created:time, "
     "eventId, traceId, wait:Wait?, barred:[text], signals:[text], columns?:object"},
    {"Summary", "rows?:[object]"},
    {"Record", "record?:object"},
    {"Wait", "text, until:time, item, target"},
    {"Detail",
     "item:Item, messages:[StoredMessage], originals:[StoredMessage], events:[Event], "
     "eventsBefore:int, more:map"},
    {"StoredMessage", "body:payload, encoding:text|base64, headers:map, bytes:int, cut:bool"},
    {"Event",
     "at:time, what, step, detail, actor, failed:bool, attempts:int, compensationAttempts:int, completionAttempts:int, decision, signal"},
    {"DeadLetters", "groups:[Group], problems:[text]"},
    {"Group", "store, phase:Phase, cause, count:int, capped:bool, example:Item"},
    {"JobOrder",
     "store, action, ids?:[text], filter?:Filter, replacement?:Replacement, target?, "
     "dryRun?:bool, inboxRetention?:int, actor?, reason?"},
    {"Filter", "text?, key?, type?, phase?:Phase, state?, cause?, from?:int, to?:int"},
    {"Replacement", "body:payload, encoding?:text|base64, headers?:map"},
    {"Jobs", "jobs:[Job]"},
    {"Job",
     "id, state:counting|planned|running|done|cancelled|failed, store, action, actor, reason, "
     "at:int, total:int, more:bool, handled:int, changed:int, sample:[Item], refused:[text], "
     "warning, error"},
    {"Named", "id, actor?, reason?"},
    {"Timeline",
     "summary, similar:[text], stored:[Detail], moments:[Moment], capped:bool, notes:[text]"},
    {"Moment",
     "at:number, seconds:number, service, route, step, level:route|step|send, what, "
     "outcome:ok|stopped|failed|rolled back|cancelled, attempt:int, error, key, eventId, traceId, "
     "spanId, parentId, message?:StoredMessage"},
    {"TapOrder", "place, seconds?:int, limit?:int, actor?, reason?"},
    {"Tap", "id, place, ends:int, ended:bool, moments:[Moment]"},
};

constexpr std::string_view kPhases = "open|scheduled|due|running|retrying|parked|dead|done";

struct Operation {
  std::string_view method, path;
  std::string_view input;  // GET: fields; POST: a shape
  std::string_view output, summary;
};

constexpr Operation kOperations[] = {
    {"GET", "info", "", "Info", "This process, and what the token may do"},
    {"GET", "openapi.json", "", "object", "This document"},
    {"GET", "routes", "id?", "Routes",
     "The routes with their totals. With an id, one route and its steps, which are then timed "
     "for a minute"},
    {"GET", "readings", "", "Readings",
     "The totals of the routes during the last five minutes, oldest first"},
    {"POST", "routes/state", "RouteOrder", "Routes", "Suspends or resumes a route"},
    {"GET", "breakers", "", "Breakers", "The circuit breakers"},
    {"POST", "breakers/state", "BreakerOrder", "Breakers", "Opens or closes a breaker"},
    {"GET", "nodes", "", "Nodes",
     "This process, and those that hold leases in its databases; those of this user and host have a url"},
    {"GET", "stores", "", "Stores",
     "All stores of work, with counts up to countMax. Those in atLeast can be higher"},
    {"GET", "items",
     "store, after?, limit?:int, text?, search?, key?, type?, phase?:Phase, state?, cause?, from?:int, to?:int",
     "Items",
     "A page of a store. It can be short or empty and still have a next one. search is a part of the key in any case; the other filters are exact"},
    {"GET", "item", "store, id", "Detail", "One item with its messages and its past"},
    {"GET", "summary", "store, text?, key?, type?, phase?:Phase, state?, from?:int, to?:int",
     "Summary",
     "Exact counts in the store's own words, if it has such. It reads all rows. Only groups and timers take the filters"},
    {"GET", "record", "store, id", "Record",
     "What else is stored about an item, in the store's own words, if it has such"},
    {"GET", "dead-letters", "", "DeadLetters",
     "Dead and parked items by cause, from the oldest 1,000 of each store"},
    {"GET", "timeline", "q?, search?, from?:int, to?:int, failures?:bool", "Timeline",
     "What happened to the message with this business key, event id or trace id. If there is none, search in place of q gives the stored keys that contain the text, in any case"},
    {"POST", "jobs", "JobOrder", "Job",
     "Collects the items for an action, and acts on exactly those unless it is a dry run"},
    {"GET", "jobs", "id?", "Jobs Job", "The latest 100 jobs, or the one with this id"},
    {"POST", "jobs/start", "Named", "Job", "Runs a planned job"},
    {"POST", "jobs/cancel", "Named", "Job", "Ends a job after its current chunk"},
    {"POST", "taps", "TapOrder", "Tap", "Copies the messages that leave a step, for a short time"},
    {"GET", "taps", "id", "Tap", "What a tap has seen"},
    {"POST", "taps/stop", "Named", "Tap", "Ends a tap early"},
};

struct Field {
  std::string name, type;
  bool optional = false;
};

std::vector<Field> parse_fields(std::string_view list) {
  std::vector<Field> out;
  for (const std::string& text : split_list(list)) {
    const size_t colon = text.find(':');
    Field field{text.substr(0, colon), colon == std::string::npos ? "" : text.substr(colon + 1)};
    if (field.type.empty()) field.type = "text";
    field.optional = field.name.ends_with('?');
    if (field.optional) field.name.pop_back();
    out.push_back(std::move(field));
  }
  return out;
}

const Shape* find_shape(std::string_view name) {
  const auto* const found = std::ranges::find(kShapes, name, &Shape::name);
  return found == std::end(kShapes) ? nullptr : found;
}

// Empty if the type is no choice.
std::vector<std::string> choices_of(std::string_view type) {
  std::string list(type == "Phase" ? kPhases : type);
  if (!list.contains('|')) return {};
  std::ranges::replace(list, '|', ',');
  return split_list(list);
}

Error wrong(std::string message, std::string hint = {}) {
  return problem(400, "bad_request", std::move(message), std::move(hint));
}

std::string quoted_start(std::string_view text) {
  return "'" + std::string(text.substr(0, 60)) + "'";
}

Result<void> check_fields(const Object& given, std::string_view list, const std::string& prefix);

Result<void> check_value(const Value& value, std::string_view type, const std::string& place) {
  const auto expected = [&](bool fits, const std::string& what) {
    return fits ? Result<void>()
                : wrong(place + " is " + quoted_start(to_json(value)) + "; expected " + what);
  };
  if (type == "bool") return expected(value.is_bool(), "true or false");
  if (type == "int")
    return expected(value.is_int() && *value.as_int() >= 0 && *value.as_int() < kNumberMax,
                    "a whole number from 0 to " + std::to_string(kNumberMax - 1));
  if (type == "payload") return expected(value.is_text(), "a text");
  if (type == "map") {
    const auto is_text = [](const Object::Entry& entry) { return entry.second.is_text(); };
    return expected(value.is_object() && std::ranges::all_of(*value.as_object(), is_text),
                    "an object of texts");
  }
  if (type.starts_with('[')) {
    if (!value.is_list()) return expected(false, "a list");
    for (const Value& element : *value.as_list())
      if (auto fine = check_value(element, type.substr(1, type.size() - 2), "a part of " + place);
          !fine)
        return fine;
    return {};
  }
  if (const Shape* const shape = find_shape(type))
    return value.is_object() ? check_fields(*value.as_object(), shape->fields, place + ".")
                             : expected(false, "an object");
  const std::vector<std::string> choices = choices_of(type);
  if (!choices.empty() && std::ranges::find(choices, value.raw()) == choices.end())
    return expected(false, "one of " + std::string(type == "Phase" ? kPhases : type));
  const std::string_view text = value.raw();
  return expected(value.is_text() && text.size() <= kTextMax && !text.contains('\0'),
                  "a text of at most " + std::to_string(kTextMax) + " bytes, without NUL");
}

// An unknown field is refused: a misspelt filter or dryRun would widen an action.
Result<void> check_fields(const Object& given, std::string_view list, const std::string& prefix) {
  const std::vector<Field> fields = parse_fields(list);
  std::vector<std::string> names;
  std::ranges::transform(fields, std::back_inserter(names), &Field::name);
  for (const auto& [name, value] : given) {
    const auto field = std::ranges::find(fields, name, &Field::name);
    if (field == fields.end())
      return wrong("there is no field " + quoted_start(prefix + name),
                   did_you_mean(name.substr(0, 60), names));
    if (auto fine = check_value(value, field->type, prefix + name); !fine) return fine;
  }
  for (const Field& field : fields)
    if (!field.optional && !given.find(field.name))
      return wrong("the field " + prefix + field.name + " is missing");
  return {};
}

// An empty parameter counts as absent.
Object typed_query(const ApiRequest& request, std::string_view list) {
  const std::vector<Field> fields = parse_fields(list);
  Object out;
  for (const auto& [name, text] : request.query) {
    if (text.empty()) continue;
    const auto field = std::ranges::find(fields, name, &Field::name);
    const std::string type = field == fields.end() ? "" : field->type;
    Value value(text);
    if (const auto number = value.to_int(); number && type == "int") value = *number;
    if (const auto flag = value.to_bool(); flag && type == "bool") value = *flag;
    out.set(name, std::move(value));
  }
  return out;
}

Result<const Operation*> find_operation(const ApiRequest& request) {
  std::vector<std::string> paths;
  for (const Operation& operation : kOperations) {
    if (operation.path == request.path && operation.method == request.method) return &operation;
    paths.emplace_back(operation.path);
  }
  if (std::ranges::find(paths, request.path) != paths.end())
    return problem(405, "wrong_method", request.path + " takes no " + request.method);
  return problem(404, "not_found", "the API has no path " + quoted_start(request.path),
                 "/api/v1/openapi.json lists them");
}

Value schema_of(std::string_view type) {
  const auto plain = [](const char* name) { return json({{"type", name}}); };
  const auto any_of = [](Value a, Value b) {
    return json({{"anyOf", List{std::move(a), std::move(b)}}});
  };
  if (const std::vector<std::string> choices = choices_of(type); !choices.empty())
    return json({{"type", "string"}, {"enum", List(choices.begin(), choices.end())}});
  if (type.ends_with('?')) return any_of(schema_of(type.substr(0, type.size() - 1)), plain("null"));
  if (type == "time") return schema_of("int?");
  if (const size_t space = type.find(' '); space != std::string_view::npos)
    return any_of(schema_of(type.substr(0, space)), schema_of(type.substr(space + 1)));
  if (type.starts_with('['))
    return json({{"type", "array"}, {"items", schema_of(type.substr(1, type.size() - 2))}});
  if (find_shape(type)) return json({{"$ref", "#/components/schemas/" + std::string(type)}});
  if (type == "map") return json({{"type", "object"}, {"additionalProperties", plain("string")}});
  if (type == "int") return plain("integer");
  if (type == "bool") return plain("boolean");
  if (type == "number") return plain("number");
  return plain(type == "object" ? "object" : "string");
}

Value schema_of(const Shape& shape) {
  Object properties;
  List required;
  for (const Field& field : parse_fields(shape.fields)) {
    properties.set(field.name, schema_of(field.type));
    if (!field.optional) required.emplace_back(field.name);
  }
  return json({{"type", "object"}, {"required", required}, {"properties", properties}});
}

Value describe(const Operation& operation) {
  const auto content = [](std::string_view type, const char* description) {
    return json({{"description", description},
                 {"content", json({{"application/json", json({{"schema", schema_of(type)}})}})}});
  };
  Value out = json({{"summary", operation.summary},
                    {"responses", json({{"200", content(operation.output, "The answer")},
                                        {"default", content("Problem", "Why there is none")}})}});
  if (operation.method == "POST") {
    out.object().set("requestBody", content(operation.input, "The order"));
    return out;
  }
  List parameters;
  for (const Field& field : parse_fields(operation.input))
    parameters.push_back(json({{"name", field.name},
                               {"in", "query"},
                               {"required", !field.optional},
                               {"schema", schema_of(field.type)}}));
  out.object().set("parameters", std::move(parameters));
  return out;
}

}  // namespace

Error problem(uint16_t status, std::string code, std::string message, std::string hint) {
  Error out(ErrorKind::rejected, std::move(message), std::move(hint));
  out.status = status;
  out.type = std::move(code);
  return out;
}

ApiReply to_reply(const Error& error) {
  const auto reply = [&](int status, std::string_view code) {
    const Value fault = json(
        {{"code", code}, {"message", valid_utf8(error.what)}, {"hint", valid_utf8(error.hint)}});
    return ApiReply{status, to_json(json({{"error", fault}}))};
  };
  if (error.status != 0) return reply(error.status, error.type);
  if (error.kind == ErrorKind::data) return reply(400, "bad_request");
  // An error of a statement has a type.
  if (error.kind == ErrorKind::rejected && error.type.empty()) return reply(404, "not_found");
  return reply(503, "store_failed");
}

Result<Arguments> Arguments::of(const ApiRequest& request) {
  const Result<const Operation*> operation = find_operation(request);
  if (!operation) return operation.error();
  std::string_view fields = (*operation)->input;
  Arguments out;
  if (request.method == "GET") {
    out.fields_ = typed_query(request, fields);
  } else {
    if (!request.query.empty()) return wrong("a POST takes no query", "put all into the body");
    const Result<Value> body = parse_json(request.body, 4);
    if (!body) return wrong("the body is no JSON: " + body.error().what);
    if (!body->is_object()) return wrong("the body is no JSON object");
    out.fields_ = *body->as_object();
    fields = find_shape(fields)->fields;
  }
  if (const Result<void> fine = check_fields(out.fields_, fields, ""); !fine) return fine.error();
  return out;
}

std::string Arguments::text(std::string_view name) const {
  return std::string(has(name) ? fields_.find(name)->raw() : "");
}

std::optional<int64_t> Arguments::number(std::string_view name) const {
  return has(name) ? fields_.find(name)->to_int() : std::nullopt;
}

Result<size_t> Arguments::limit(std::string_view name, size_t usual, size_t most) const {
  const auto given = static_cast<size_t>(number(name).value_or(static_cast<int64_t>(usual)));
  if (given >= 1 && given <= most) return given;
  return wrong(std::string(name) + " is " + std::to_string(given) + "; expected 1 to " +
               std::to_string(most));
}

std::optional<WallTime> Arguments::time(std::string_view name) const {
  const std::optional<int64_t> given = number(name);
  return given ? std::optional(WallTime(milliseconds(*given))) : std::nullopt;
}

bool Arguments::flag(std::string_view name) const {
  return has(name) && *fields_.find(name) == Value(true);
}

Arguments Arguments::part(std::string_view name) const {
  Arguments out;
  if (has(name)) out.fields_ = *fields_.find(name)->as_object();
  return out;
}

Value openapi_document() {
  Object paths, schemas;
  for (const Operation& operation : kOperations) {
    const std::string path = "/" + std::string(operation.path);
    if (!paths.find(path)) paths.set(path, Object());
    paths.find(path)->object().set(operation.method == "GET" ? "get" : "post", describe(operation));
  }
  for (const Shape& shape : kShapes) schemas.set(shape.name, schema_of(shape));
  const Value login = json({{"token", json({{"type", "http"}, {"scheme", "bearer"}})}});
  return json(
      {{"openapi", "3.1.0"},
       {"info", json({{"title", "Dromedary admin API"},
                      {"version", "1"},
                      {"description",
                       "Ids and payloads are strings. Times are milliseconds since 1970."}})},
       {"servers", List{json({{"url", "."}})}},
       {"security", List{json({{"token", List()}})}},
       {"paths", paths},
       {"components", json({{"securitySchemes", login}, {"schemas", schemas}})}});
}

}  // namespace drom::admin
