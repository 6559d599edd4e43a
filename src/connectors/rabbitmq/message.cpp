#include "connectors/rabbitmq/message.hpp"

#include <algorithm>

#include "base/moment.hpp"
#include "base/text.hpp"
#include "connectors/rabbitmq/field.hpp"
#include "drom/base/json.hpp"
#include "expr/time_guess.hpp"
#include "model/record_headers.hpp"
#include "model/spare_headers.hpp"
#include "model/typed_body.hpp"
#include "spi/envelope.hpp"
#include "spi/header_types.hpp"
#include "spi/kept_form.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::rabbitmq {
namespace {

// An AMQP short string has a one-byte length.
constexpr size_t kShortMax = 255;
constexpr int kDepthMax = 16;
constexpr const char* kKeyHeader = "drom.key";
constexpr int64_t kExpirationMax = 4'294'967'295;  // beyond, the broker closes the channel

Error too_long(std::string_view what, size_t size) {
  return Error(ErrorKind::data,
               std::string(what) + " has " + std::to_string(size) + " bytes, AMQP allows 255");
}

Result<std::optional<std::string>> property(const ExpressionPtr& expression, std::string_view name,
                                            const Exchange& exchange, const EvalScope& scope) {
  Result<Value> value = expression->evaluate(exchange, scope);
  if (!value) return value.error();
  if (value->is_null()) return std::optional<std::string>();
  std::string text = value->to_text();
  if (text.size() > kShortMax) return too_long(name, text.size());
  return std::optional<std::string>(std::move(text));
}

// Of the event that an outbox relays. A step can change it in the header eventType.
std::optional<std::string> event_type(const Headers& headers) {
  const Value* type = headers.find("outbox.type");
  if (!type) return std::nullopt;
  if (const Value* const sent = headers.find("eventType")) type = sent;
  std::string text = type->to_text();
  if (text.empty() || text.size() > kShortMax) return std::nullopt;
  return text;
}

// An upper bound on the encoded size; nullopt if nested too deeply.
std::optional<size_t> room(const Value& value, int depth) {
  if (depth > kDepthMax) return std::nullopt;
  size_t out = 16;
  if (const List* list = value.as_list()) {
    for (const Value& item : *list) {
      const std::optional<size_t> inner = room(item, depth + 1);
      if (!inner) return inner;
      out += *inner;
    }
  } else if (const Object* object = value.as_object()) {
    for (const auto& [name, item] : *object) {
      const std::optional<size_t> inner = room(item, depth + 1);
      if (!inner || name.size() > kShortMax) return std::nullopt;
      out += *inner + name.size();
    }
  } else {
    out += std::max(value.raw().size(), value.letters().size());
    if (const Decimal* number = value.as_decimal()) out += number->digits.size();
  }
  return out;
}

// CC and BCC would let a message route copies of itself to other queues.
bool stays_here(const Headers::Entry& entry) {
  return entry.first == "CC" || entry.first == "BCC" || stays_behind(entry);
}

// The broker's delivery history of the incoming message.
bool is_broker_note(std::string_view name) {
  return name == "x-death" || name == "x-delivery-count" || name.starts_with("x-first-death-") ||
         name.starts_with("x-last-death-");
}

Result<void> take_headers(const Headers& from, Headers& out) {
  size_t total = 0;
  for (const Headers::Entry& entry : from) {
    if (stays_here(entry) || is_broker_note(entry.first) || iequals(entry.first, "Content-Type"))
      continue;
    if (entry.first.size() > kShortMax) return too_long("a header's name", entry.first.size());
    const std::optional<size_t> size = room(entry.second, 0);
    if (!size)
      return Error(ErrorKind::data, "the header '" + entry.first + "' cannot be sent",
                   "it is nested too deeply, or holds a name of more than 255 bytes");
    // A frame has room for them beside the limit.
    if (!is_trace_header(entry.first, entry.second)) total += *size + entry.first.size();
    if (total > kHeadersMax)
      return Error(ErrorKind::data, "the headers take more than 100 KB",
                   "remove the large ones, or put them into the body");
    out.append(entry.first, entry.second);
  }
  if (const Value* const types = from.find(kHeaderTypes)) out.set(kHeaderTypes, *types);
  return {};
}

std::string_view take_body(const Value& body, Value& out) {
  switch (body.kind()) {
    case Value::Kind::null: return "";
    case Value::Kind::text: out = body; return "text/plain; charset=utf-8";
    case Value::Kind::bytes: out = body; return "application/octet-stream";
    case Value::Kind::list:
    case Value::Kind::object: out = Value(to_json(body)); return "application/json";
    default: out = Value(body.to_text()); return "text/plain; charset=utf-8";
  }
}

// In milliseconds. 0 if the time has passed: the message expires unless delivered immediately.
Result<std::string> expiration(const std::string& text, WallTime now) {
  Result<milliseconds> wait = time_until(Value(text), now);
  if (!wait) {
    wait.error().what = "expiration: " + wait.error().what;
    return wait.error();
  }
  if (wait->count() > kExpirationMax)
    return Error(ErrorKind::data, "expiration cannot be '" + text + "'",
                 "the longest is 49 days, " + std::to_string(kExpirationMax) + " ms");
  return std::to_string(std::max<int64_t>(0, wait->count()));
}

// A request has an id and a reply address of its own.
std::optional<std::string> kept_property(const Exchange& exchange, std::string_view name) {
  const bool asks = exchange.pattern == ExchangePattern::in_out;
  if (name.empty() || (asks && (name == "correlationId" || name == "replyTo"))) return std::nullopt;
  if (name == "messageId" && is_later_part(exchange)) return std::nullopt;
  const Headers& headers = exchange.message.headers;
  // The reply address of another kind of broker means nothing here.
  const Value* const value =
      name == "replyTo" ? headers.find("rabbitmq.replyTo") : envelope::property(headers, name);
  if (!value) return std::nullopt;
  return value->is_bytes() ? std::string(value->raw()) : value->to_text();
}

Result<WallTime> timestamp(const std::string& text) {
  const Result<WallTime> out = to_moment(Value(text));
  if (out && *out >= WallTime()) return out;
  return Error(ErrorKind::data, "overrideTimestamp cannot be '" + text + "'",
               "it must give a time from 1970 on, its milliseconds, or nothing");
}

}  // namespace

Result<Outgoing> to_wire(const Exchange& exchange, const ProducerOptions& options,
                         const EvalScope& scope, WallTime now) {
  Outgoing out;
  out.persistent = options.persistent;
  struct Field {
    const ExpressionPtr& expression;
    std::string_view name;
    std::optional<std::string>& to;
    std::string_view received = {};  // the property that keepEnvelope takes it from
  };
  const bool keeps = options.keeps_envelope;
  std::optional<std::string> time;
  std::optional<std::string> routing_key;
  std::optional<std::string> priority;
  for (const Field& field :
       {Field{options.routing_key, "the routing key", routing_key},
        Field{options.message_id, "the message id", out.message_id, "messageId"},
        Field{options.type, "the type", out.type, "type"},
        Field{options.content_type, "the content type", out.content_type},
        Field{options.correlation_id, "the correlation id", out.correlation_id, "correlationId"},
        Field{options.reply_to, "replyTo", out.reply_to, "replyTo"},
        Field{options.expiration, "the expiration", out.expiration, "expiration"},
        Field{options.priority, "the priority", priority, "priority"},
        Field{options.content_encoding, "the content encoding", out.content_encoding},
        Field{options.app_id, "the application id", out.app_id, "appId"},
        Field{options.user_id, "the user id", out.user_id},
        Field{options.time, "the timestamp", time}}) {
    if (!field.expression) {
      if (keeps) field.to = kept_property(exchange, field.received);
      if (field.to && field.to->size() > kShortMax) return too_long(field.name, field.to->size());
      continue;
    }
    Result<std::optional<std::string>> value =
        property(field.expression, field.name, exchange, scope);
    if (!value) return value.error();
    field.to = std::move(*value);
  }
  out.routing_key = routing_key.value_or("");
  if (out.expiration) {
    if (Result<void> kept = expr::check_due_time(*out.expiration, "expiration", scope); !kept)
      return kept.error();
    Result<std::string> life = expiration(*out.expiration, now);
    if (!life) return life.error();
    out.expiration = std::move(*life);
  }
  if (priority) {
    const std::optional<int64_t> number = Value(*priority).to_int();
    if (!number || *number < 0 || *number > 255)
      return Error(ErrorKind::data, "priority cannot be '" + *priority + "'", "write 0 to 255");
    out.priority = static_cast<uint8_t>(*number);
  }
  const Headers& headers = exchange.message.headers;
  if (!options.message_id && !out.message_id) {
    // An event that another broker has delivered keeps its id.
    const Headers::Entry* const event =
        sent_header(headers, "outbox.eventId") ? nullptr : sent_header(headers, kEventId);
    std::string id = event ? event->second.to_text() : message_id(headers);
    if (id.size() > kShortMax) return too_long("the event id", id.size());
    if (!id.empty()) out.message_id = std::move(id);
  }
  if (!options.type && !out.type) out.type = event_type(headers);
  if (exchange.message.body.is_null() && !options.allow_null_body)
    return Error(ErrorKind::data, "the exchange has no body, and allowNullBody is false");
  const std::string_view fitting = take_body(exchange.message.body, out.body);
  if (!out.content_type) {
    const std::string_view given = headers.text("Content-Type");
    const std::string_view chosen = given.empty() ? fitting : given;
    if (chosen.size() > kShortMax) return too_long("the content type", chosen.size());
    if (!chosen.empty()) out.content_type = std::string(chosen);
  }
  if (out.content_type)
    if (std::optional<Value> encoded = fit_charset(out.body, *out.content_type))
      out.body = std::move(*encoded);
  if (const std::string_view encoding = envelope::encoding_of(headers, out.body.raw());
      !options.content_encoding && !encoding.empty() && encoding.size() <= kShortMax)
    out.content_encoding = encoding;
  if (out.content_encoding == "") out.content_encoding.reset();
  const bool names_time = time && !time->empty();
  const Result<WallTime> sent = names_time ? timestamp(*time)
                                : keeps    ? envelope::sent_time(headers).value_or(now)
                                           : now;
  if (!sent) return sent.error();
  if (options.timestamp || names_time)
    out.timestamp_s = std::chrono::floor<std::chrono::seconds>(sent->time_since_epoch()).count();
  if (keeps && !options.names_persistence)
    out.persistent = kept_property(exchange, "persistent") != "false";
  Result<void> taken = take_headers(headers, out.headers);
  if (!taken) return taken.error();
  if (keeps && !own_key(exchange).empty()) {
    if (own_key(exchange).size() > kHeadersMax / 10)
      return Error(ErrorKind::data, "the key has more than 10 KB", "leave out keepEnvelope");
    out.headers.append(kKeyHeader, text_or_bytes(own_key(exchange)));
  }
  return out;
}

Result<void> check_losses(const Exchange& exchange, const ProducerOptions& options,
                          const Outgoing& message, const EvalScope& scope) {
  using namespace envelope;
  const Parts set = (options.correlation_id ? kCorrelationId : 0) | (message.type ? kType : 0) |
                    (options.priority ? kPriority : 0) | (options.expiration ? kExpiration : 0) |
                    (options.app_id ? kAppId : 0) |
                    (message.routing_key == exchange.key ? kKey : 0);
  return check(exchange,
               {.holds = set | kEncoding | kEmptyHeader | (kProperties | kKey | kBinaryKey),
                .keep = options.keeps_envelope},
               scope);
}

Table::Table(const Headers& headers) {
  if (headers.size() == 0) return;
  std::vector<amqp_table_entry_t> entries;
  entries.reserve(headers.size());
  const HeaderTypes types(headers);
  for (const auto& [name, value] : headers) {
    std::string_view own = types.of(name);
    if (name != kHeaderTypes) entries.push_back({bytes(name), field(value, own)});
  }
  entries_.push_back(std::move(entries));
  table_.num_entries = static_cast<int>(entries_.back().size());
  table_.entries = entries_.back().data();
}

amqp_field_value_t Table::field(const Value& value, std::string_view& types) {
  amqp_field_value_t out{};
  if (const List* const list = value.as_list()) {
    std::vector<amqp_field_value_t> items;
    for (const Value& item : *list) items.push_back(field(item, types));
    lists_.push_back(std::move(items));
    out.kind = AMQP_FIELD_KIND_ARRAY;
    out.value.array.num_entries = static_cast<int>(lists_.back().size());
    out.value.array.entries = lists_.back().data();
  } else if (const Object* const object = value.as_object()) {
    std::vector<amqp_table_entry_t> items;
    for (const auto& [name, item] : *object) items.push_back({bytes(name), field(item, types)});
    entries_.push_back(std::move(items));
    out.kind = AMQP_FIELD_KIND_TABLE;
    out.value.table.num_entries = static_cast<int>(entries_.back().size());
    out.value.table.entries = entries_.back().data();
  } else {
    const std::string_view type = take_field(types, ',');
    out = to_field(value, type);
  }
  return out;
}

std::string Table::encoded() {
  std::string out(2 * kHeadersMax, '\0');
  size_t size = 0;
  amqp_encode_table(bytes(out), &table_, &size);
  out.resize(size);
  return out;
}

amqp_basic_properties_t to_properties(const Outgoing& message, Table& table) {
  amqp_basic_properties_t out{};
  out._flags = AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_HEADERS_FLAG;
  out.delivery_mode = message.persistent ? 2 : 1;
  out.headers = *table.get();
  const auto set = [&out](const std::optional<std::string>& from, amqp_bytes_t& to,
                          amqp_flags_t flag) {
    if (!from) return;
    to = bytes(*from);
    out._flags |= flag;
  };
  set(message.message_id, out.message_id, AMQP_BASIC_MESSAGE_ID_FLAG);
  set(message.type, out.type, AMQP_BASIC_TYPE_FLAG);
  set(message.content_type, out.content_type, AMQP_BASIC_CONTENT_TYPE_FLAG);
  set(message.correlation_id, out.correlation_id, AMQP_BASIC_CORRELATION_ID_FLAG);
  set(message.reply_to, out.reply_to, AMQP_BASIC_REPLY_TO_FLAG);
  set(message.expiration, out.expiration, AMQP_BASIC_EXPIRATION_FLAG);
  set(message.content_encoding, out.content_encoding, AMQP_BASIC_CONTENT_ENCODING_FLAG);
  set(message.app_id, out.app_id, AMQP_BASIC_APP_ID_FLAG);
  set(message.user_id, out.user_id, AMQP_BASIC_USER_ID_FLAG);
  if (message.priority) {
    out.priority = *message.priority;
    out._flags |= AMQP_BASIC_PRIORITY_FLAG;
  }
  if (message.timestamp_s) {
    out.timestamp = static_cast<uint64_t>(*message.timestamp_s);
    out._flags |= AMQP_BASIC_TIMESTAMP_FLAG;
  }
  return out;
}

Headers from_table(const amqp_table_t& table) {
  Headers out;
  HeaderTypes types;
  for (int i = 0; i < table.num_entries; ++i) {
    const std::string_view name = view(table.entries[i].key);
    std::string own;
    if (name == kKeyHeader) out.set(kSourceGroupHeader, from_field(table.entries[i].value, own));
    if (is_engine_header(name)) continue;
    out.set(name, from_field(table.entries[i].value, own), received_origin(name));
    own.erase(own.find_last_not_of(',') + 1);
    if (text_or_bytes(name).is_text()) types.note(name, own);
  }
  types.write(out);
  return out;
}

Headers from_properties(const amqp_basic_properties_t& p) {
  Headers out;
  if (p._flags & AMQP_BASIC_HEADERS_FLAG) out = from_table(p.headers);
  out.reserve(out.size() + 8);
  const auto text = [&](amqp_flags_t flag, const char* name, amqp_bytes_t value) {
    if (p._flags & flag) out.append(name, text_or_bytes(view(value)));
  };
  if (p._flags & AMQP_BASIC_CONTENT_TYPE_FLAG)
    out.set("Content-Type", text_or_bytes(view(p.content_type)));
  text(AMQP_BASIC_CONTENT_TYPE_FLAG, "rabbitmq.contentType", p.content_type);
  text(AMQP_BASIC_CONTENT_ENCODING_FLAG, "rabbitmq.contentEncoding", p.content_encoding);
  text(AMQP_BASIC_CORRELATION_ID_FLAG, "rabbitmq.correlationId", p.correlation_id);
  text(AMQP_BASIC_REPLY_TO_FLAG, "rabbitmq.replyTo", p.reply_to);
  text(AMQP_BASIC_EXPIRATION_FLAG, "rabbitmq.expiration", p.expiration);
  text(AMQP_BASIC_MESSAGE_ID_FLAG, "rabbitmq.messageId", p.message_id);
  text(AMQP_BASIC_TYPE_FLAG, "rabbitmq.type", p.type);
  text(AMQP_BASIC_USER_ID_FLAG, "rabbitmq.userId", p.user_id);
  text(AMQP_BASIC_APP_ID_FLAG, "rabbitmq.appId", p.app_id);
  if (p._flags & AMQP_BASIC_DELIVERY_MODE_FLAG)
    out.append("rabbitmq.persistent", Value(p.delivery_mode == 2));
  if (p._flags & AMQP_BASIC_PRIORITY_FLAG)
    out.append("rabbitmq.priority", Value(int64_t{p.priority}));
  if (p._flags & AMQP_BASIC_TIMESTAMP_FLAG)
    out.append("rabbitmq.timestamp", Value(at_second(p.timestamp)));
  if (const Value* count = out.find("x-delivery-count"))
    out.append("rabbitmq.deliveryCount", Value(*count));
  return out;
}

size_t count_differences(const Outgoing& message, std::string_view routing_key,
                         const Headers& properties, std::string_view body) {
  if (message.routing_key != routing_key || message.body.raw() != body) return SIZE_MAX;
  Table table(message.headers);
  const Headers own = from_properties(to_properties(message, table));
  size_t equal_names = 0;
  size_t out = 0;
  for (const auto& [name, value] : own) {
    const Value* const other = properties.find(name);
    if (other) ++equal_names;
    if (name != kHeaderTypes && (!other || !(*other == value))) ++out;
  }
  const bool own_notes = own.find(kHeaderTypes) != nullptr;
  const size_t further_notes = !own_notes && properties.find(kHeaderTypes) ? 1 : 0;
  return out + properties.size() - equal_names - further_notes;
}

}  // namespace drom::rabbitmq
