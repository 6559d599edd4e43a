#include "connectors/redis/commands.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "connectors/redis/message.hpp"
#include "expr/guess.hpp"
#include "spi/envelope.hpp"
#include "spi/kept_form.hpp"

namespace drom::redis {
namespace {

constexpr std::string_view kCamel = "CamelRedis.";
constexpr double kBlockMaxS = 1e9;

char capital(char c) { return capital_letter(c); }

// Writes the words of one command. The first problem is kept, and the rest is discarded with it.
class RequestWriter {
 public:
  RequestWriter(const CommandInfo& info, const Arguments& arguments, const Exchange& exchange,
                const EvalScope& scope)
      : info_(info), arguments_(arguments), exchange_(exchange), scope_(scope) {}

  Result<Request> write() {
    if (info_.effect == Effect::sends) command_.reserve(exchange_.message.body.raw().size() + 256);
    if (info_.name == "EVAL")
      add_script();
    else
      add_words();
    if (problem_) return std::move(*problem_);
    if (empty_) return Request{nullptr, info_.shape};
    out_.call->add(command_);
    out_.call->writes = info_.effect != Effect::reads && info_.effect != Effect::surveys &&
                        info_.effect != Effect::session;
    return std::move(out_);
  }

 private:
  void add_words() {
    for (std::string_view rest = info_.syntax; !rest.empty();) add(take_field(rest, ' '));
  }

  // Each call has the whole text. With EVALSHA, a call that is repeated after NOSCRIPT would run
  // behind later ones.
  void add_script() {
    const List keys = script_list("keys");
    command_.add(arguments_.script).add(std::to_string(keys.size()));
    for (const Value& key : keys) put(key);
    keyed_ = true;
    for (const Value& argument : script_list("args")) put(argument);
  }

  // A text is not cut at commas, because one in a message's value would shift KEYS or ARGV.
  List script_list(const std::string& name) {
    const auto option = arguments_.options.find(name);
    if (option == arguments_.options.end()) return {};
    Result<Value> value = option->second->evaluate(exchange_, scope_);
    if (!value) {
      report(std::move(value.error()));
      return {};
    }
    if (name == "keys" && !value->is_list() && value->raw().contains(','))
      report(Error(ErrorKind::data, "'keys' of EVAL is a text with a comma",
                   "give a list, as in ${list(a,b)}"));
    List out = value->is_list() ? *value->as_list() : List(1, *value);
    if (std::ranges::any_of(out, &Value::is_null))
      report(Error(ErrorKind::data, "an item in '" + name + "' of EVAL has no value",
                   "Redis has no null; give the item a default"));
    return out;
  }

  void complain(std::string_view name, const std::string& what) {
    const std::string option(name);
    if (!problem_)
      problem_ = Error(ErrorKind::data, "'" + option + "' of " + std::string(info_.name) + what,
                       "set the option " + option + ", or the header " + std::string(kCamel) +
                           capital(option[0]) + option.substr(1));
  }

  void report(Result<void> allowed) {
    if (!allowed && !problem_) problem_ = std::move(allowed.error());
  }

  std::optional<Value> find(std::string_view name) {
    if (const auto option = arguments_.options.find(name); option != arguments_.options.end()) {
      Result<Value> value = option->second->evaluate(exchange_, scope_);
      if (value) return std::move(*value);
      if (!problem_) problem_ = std::move(value.error());
    }
    const Value* const header = camel_header(exchange_, name);
    return header ? std::optional(*header) : std::nullopt;
  }

  // The body can stand for data, but never for a key.
  Value need(std::string_view name) {
    std::optional<Value> out = find(name);
    if (!out && (name.starts_with("value") || name == "message") &&
        !info_.name.starts_with("RENAME") && !info_.name.starts_with("MSET"))
      out = exchange_.message.body;
    if (!out || out->is_null()) complain(name, " has no value");
    return std::move(out).value_or(Value());
  }

  List need_list(std::string_view name) {
    // `key` names a single key, even if it contains commas.
    const bool single =
        info_.syntax == "keys" && (arguments_.options.contains("key") || !find(name));
    const Value value = need(single ? "key" : name);
    if (single && value.is_list())
      report(guessed(scope_, Guess::changed_value,
                     "`key` is a list, and its JSON text is taken as the name of one key",
                     "give the list as `keys`"));
    if (single) return List(1, value);
    if (value.is_list()) return *value.as_list();
    if (value.raw().starts_with("[\"") && value.raw().ends_with(']'))
      report(guessed(scope_, Guess::changed_value,
                     "the JSON text of a list is cut at its commas, with its brackets and quotes",
                     "`unmarshal` it first"));
    const std::vector<std::string> parts = split_list(value.to_text());
    return List(parts.begin(), parts.end());
  }

  // The first argument of each command is a key, if it has any.
  void put(const Value& value) {
    if (!std::exchange(keyed_, true)) out_.call->key = value.to_text();
    const Bytes* const bytes = value.as_bytes();
    if (bytes)
      command_.add(bytes->in_utf8());
    else
      add_value(command_, value);
  }

  void add_map() {
    const Value values = need("values");
    if (!values.is_object()) return complain("values", " is not a map");
    for (const auto& [name, value] : *values.as_object()) {
      if (value.is_null())
        report(guessed(scope_, Guess::changed_value,
                       "Redis has no null, so a null field is written as an empty text",
                       "leave the field out, as with jq's `del(.[] | nulls)`, or give it a text"));
      put(name);
      put(value);
    }
  }

  // Returns false for a word that is not optional.
  bool add_optional(std::string_view word) {
    if (word == "withScore") {
      if (!is_truthy(find(word).value_or(false))) return true;
      command_.add("WITHSCORES");
      out_.shape = Shape::scored;
    } else if (word == "maxLen") {
      if (const auto length = find(word)) add_value(command_.add("MAXLEN").add("~"), *length);
    } else if (word == "count" && info_.shape == Shape::places) {
      if (const auto count = find(word)) add_value(command_.add("COUNT"), *count);
    } else if (word == "messageKey") {
      const std::string key = find(word).value_or(own_key(exchange_)).to_text();
      if (!key.empty()) command_.add(kKeyField).add(key);
    } else {
      return false;
    }
    return true;
  }

  void add(std::string_view word) {
    if (word == "#") {
      command_.add(std::to_string(need_list("keys").size() + 1));
    } else if (word[0] < 'a') {
      command_.add(word);
    } else if (word == "keys" || word == "fields" ||
               (word == "values" && info_.name == "GEODIST")) {
      const List items = need_list(word);
      for (const Value& item : items) put(item);
      // Redis refuses these commands with an empty list, but Spring accepts them.
      empty_ = items.empty() && (info_.name == "DEL" || info_.name.ends_with("MGET"));
    } else if (word == "values" && info_.name == "XADD" && !arguments_.options.contains(word)) {
      using namespace envelope;
      report(check(exchange_,
                   {.holds = kKey | kBinaryKey | kRepeatedHeader | kEmptyHeader,
                    .keep = arguments_.keeps_envelope},
                   scope_));
      add_fields(command_, exchange_.message, arguments_.body_field);
    } else if (word == "values") {
      add_map();
    } else if (!add_optional(word)) {
      add_single(word);
    }
  }

  void add_single(std::string_view word) {
    Value value = need(word);
    if (info_.name == "SETBIT" && word == "value" && value.to_bool())
      value = *value.to_bool() ? 1 : 0;
    if (info_.effect == Effect::blocks && word == "timeout") {
      const double seconds = value.to_double().value_or(0);
      const double limit = seconds > 0 ? std::min(seconds, kBlockMaxS) : kBlockMaxS;
      out_.call->blocks = milliseconds(static_cast<int64_t>(limit * 1000) + 1);
    }
    put(value);
  }

  const CommandInfo& info_;
  const Arguments& arguments_;
  const Exchange& exchange_;
  const EvalScope& scope_;
  Command command_{info_.name};
  Request out_{std::make_shared<Call>(), info_.shape, arguments_.options.empty()};
  std::optional<Error> problem_;
  bool keyed_ = false;
  bool empty_ = false;
};

Value plain(const Reply& reply) {
  if (reply.is_nil()) return {};
  if (reply.kind == Reply::Kind::integer) return reply.integer;
  if (reply.kind != Reply::Kind::array) return text_or_bytes(reply.text);
  List out;
  for (const Reply& item : reply.items) out.push_back(plain(item));
  return out;
}

// An infinite score stays text, because JSON has no such number.
Value as_number(const Reply& reply) {
  const Value text = plain(reply);
  const std::optional<double> out = text.to_double();
  return out && !reply.text.ends_with("inf") ? Value(*out) : text;
}

Value record(std::initializer_list<Object::Entry> entries) {
  Object out;
  for (const auto& [name, value] : entries) out.append(name, value);
  return out;
}

Value point(const Reply& reply) {
  return reply.is_nil() ? Value()
                        : record({{"x", as_number(reply[0])}, {"y", as_number(reply[1])}});
}

Value shaped(Reply& reply, Shape shape) {
  List list;
  Object map;
  switch (shape) {
    case Shape::flag: return reply.integer != 0;
    case Shape::number: return as_number(reply);
    case Shape::popped: return plain(reply[1]);
    case Shape::upper:
      std::ranges::transform(reply.text, reply.text.begin(), capital);
      return reply.text;
    case Shape::map:
      for (size_t i = 0; i < reply.items.size(); i += 2)
        map.append(reply[i].text, plain(reply[i + 1]));
      return map;
    case Shape::scored:
      for (size_t i = 0; i < reply.items.size(); i += 2)
        list.push_back(record({{"value", plain(reply[i])}, {"score", as_number(reply[i + 1])}}));
      return list;
    case Shape::points:
      for (const Reply& item : reply.items) list.push_back(point(item));
      return list;
    case Shape::places:
      for (const Reply& item : reply.items)
        list.push_back(record({{"name", plain(item[0])},
                               {"distance", as_number(item[1])},
                               {"point", point(item[2])}}));
      return list;
    default: return plain(reply);
  }
}

Result<void> check_all(const Reply& reply, Serializer serializer) {
  for (const Reply& item : reply.items)
    if (Result<void> checked = check_all(item, serializer); !checked) return checked;
  return check_readable(reply.text, serializer);
}

}  // namespace

const Value* camel_header(const Exchange& exchange, std::string_view name) {
  for (const Headers::Entry& entry : exchange.message.headers) {
    const std::string_view full = entry.first;
    if (full.size() == kCamel.size() + name.size() && entry.origin != HeaderOrigin::parameter &&
        iequals(full.substr(0, kCamel.size()), kCamel) && iequals(full.substr(kCamel.size()), name))
      return &entry.second;
  }
  return nullptr;
}

Result<Request> make_request(const CommandInfo& command, const Arguments& arguments,
                             const Exchange& exchange, const EvalScope& scope) {
  return RequestWriter(command, arguments, exchange, scope).write();
}

Result<void> take_reply(const Request& request, Serializer serializer, Message& message) {
  if (request.call && request.call->error) return *request.call->error;
  if (request.shape == Shape::none) return {};
  if (!request.call) {
    message.body = List();
    return {};
  }
  Reply& reply = request.call->reply;
  if (request.shape == Shape::id) {
    message.headers.set("redis.id", std::move(reply.text));
    return {};
  }
  if (reply.is_nil() && request.nil_keeps_body) return {};
  // The body is set in any case: an error handler can keep a value that was popped.
  message.body = shaped(reply, request.shape);
  message.answer = true;
  return check_all(reply, serializer);
}

}  // namespace drom::redis
