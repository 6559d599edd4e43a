#include "connectors/azure_servicebus/message.hpp"

#include "base/moment.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "expr/time_guess.hpp"
#include "model/spare_headers.hpp"
#include "model/typed_body.hpp"
#include "net/amqp/type_names.hpp"
#include "spi/call_id.hpp"
#include "spi/envelope.hpp"
#include "spi/header_types.hpp"
#include "spi/kept_form.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::servicebus {
namespace {

using amqp::Data;
using amqp::Type;

constexpr size_t kIdMax = 128;
constexpr size_t kPropertyBytesMax = 32 * 1024;
constexpr size_t kPropertiesBytesMax = 64 * 1024;
constexpr size_t kPropertiesMax = 2000;
constexpr size_t kExchangeBytesMax = size_t{256} << 20;  // each item of a list repeats the headers
constexpr const char* kScheduled = "x-opt-scheduled-enqueue-time";
constexpr const char* kPropertiesHeader = "CamelAzureServiceBusApplicationProperties";

// Reads a setting from Camel's header, or else from the option, or else from the envelope that is
// kept. Keeps the first error.
struct Settings {
  Value value(const std::string& name) {
    const Value* const header = exchange.message.headers.find("CamelAzureServiceBus" + name);
    if (header && !header->is_null()) return *header;
    const ExpressionPtr expression = options.config.expression(name);
    if (!expression) return kept(name);
    Result<Value> out = expression->evaluate(exchange, scope.eval());
    if (!out && !error) error = out.error();
    return out ? std::move(*out) : Value();
  }
  Value kept(std::string_view name) const {
    if (!is_among(name, {"correlationId", "subject", "replyTo", "timeToLive"}) ||
        !options.config.flag("keepEnvelope"))
      return {};
    const Headers& headers = exchange.message.headers;
    // The reply address of another kind of broker means nothing here.
    const Value* found = name == "replyTo"
                             ? headers.find("amqp.servicebus.replyTo")
                             : envelope::property(headers, name == "subject" ? "type" : name);
    if (!found && name == "timeToLive") found = envelope::property(headers, "expiration");
    return found ? *found : Value();
  }
  std::string text(const std::string& name, std::string_view fallback = {},
                   size_t limit = kPropertyBytesMax) {
    std::string out = value(name).to_text();
    if (out.empty()) out = fallback;
    if (find_invalid_utf8(out) != std::string::npos)
      fail(name + " is no text", "encode it as Base64");
    if (count_characters(out) > limit)
      fail(name + " has more than " + std::to_string(limit) + " characters", "shorten or hash it");
    return out;
  }
  std::optional<milliseconds> wait(const std::string& name, WallTime now) {
    const Value given = value(name);
    if (given.is_null()) return std::nullopt;
    if (Result<void> kept = expr::check_due_time(given, name, scope.eval()); !kept && !error)
      error = kept.error();
    const Result<milliseconds> out = time_until(given, now);
    if (out) return *out;
    fail(name + ": " + out.error().what, out.error().hint);
    return std::nullopt;
  }
  void fail(const std::string& what, const std::string& hint) {
    if (!error) error = Error(ErrorKind::data, options.uri + ": " + what, hint);
  }

  const Exchange& exchange;
  const Options& options;
  Scope& scope;
  std::optional<Error> error{};
};

Data application_properties(Settings& settings) {
  Data out;
  size_t total = 0;
  const Headers& headers = settings.exchange.message.headers;
  const HeaderTypes types(headers);
  const auto add = [&](const std::string& name, const Value& value) {
    // The service takes simple values only.
    std::optional<Data> typed = amqp::in_type(value, types.of(name));
    if (value.is_list() || value.is_object()) typed = Data::string(value.to_text());
    Data data = typed ? std::move(*typed) : amqp::from_value(value);
    total += name.size() + data.bytes.size();
    if (data.bytes.size() > kPropertyBytesMax || total > kPropertiesBytesMax)
      settings.fail("the header '" + name + "' exceeds the limit of 32 KB, or 64 KB for all",
                    "remove it, or put it into the body");
    out.add(Data::string(name), std::move(data));
  };
  const auto add_if_room = [&](const std::string& name, const Value& value) {
    if (!out.find(name) && total + name.size() + value.raw().size() <= kPropertiesBytesMax)
      add(name, value);
  };
  std::vector<const Headers::Entry*> trace_headers;
  for (const Headers::Entry& entry : headers) {
    if (stays_behind(entry) || iequals(entry.first, "Content-Type")) continue;
    if (is_trace_header(entry.first, entry.second))
      trace_headers.push_back(&entry);
    else
      add(iequals(entry.first, "traceparent") ? "traceparent" : entry.first, entry.second);
  }
  if (const Value* const more = headers.find(kPropertiesHeader); more && !more->is_null()) {
    const Result<Value> map =
        more->is_object() ? Result<Value>(*more) : parse_json(more->letters());
    if (!map || !map->is_object() || map->as_object()->size() > kPropertiesMax)
      settings.fail(std::string(kPropertiesHeader) + " is no map of up to 2000 entries",
                    "set plain headers instead");
    else
      for (const auto& [name, value] : *map->as_object())
        if (!out.find(name) && !(is_trace_header(name, value) && headers.find(name)))
          add(name, value);
  }
  for (const Headers::Entry* const entry : trace_headers) add_if_room(entry->first, entry->second);
  // Microsoft's clients read the trace context under this name.
  if (out.find("traceparent")) add_if_room("Diagnostic-Id", headers.text("traceparent"));
  return out;
}

void set_times(Settings& settings, WallTime real_now, amqp::WireMessage& wire) {
  const auto now = std::chrono::floor<milliseconds>(real_now);
  if (const std::optional<milliseconds> life = settings.wait("timeToLive", now)) {
    if (life->count() <= 0)
      settings.fail("timeToLive is over", "leave it out to use that of the entity");
    // The field ends at 49 days, so Microsoft's clients also write the time as a difference.
    wire.ttl_ms = static_cast<uint32_t>(std::min<int64_t>(life->count(), UINT32_MAX));
    wire.creation_time = now.time_since_epoch().count();
    wire.expiry_time = wire.creation_time + life->count();
  }
  if (settings.options.operation != Operation::schedule) return;
  const std::optional<milliseconds> wait = settings.wait("scheduledEnqueueTime", now);
  if (!wait) return settings.fail("scheduleMessages needs a time", "give scheduledEnqueueTime");
  wire.annotations.add(Data::symbol(kScheduled),
                       Data::of(Type::timestamp, (now + *wait).time_since_epoch().count()));
}

std::string bytes_of(const Value& body, std::string& content_type) {
  if (content_type.empty() && (body.is_object() || body.is_list()))
    content_type = "application/json";
  const Value plain = body.is_bytes() ? body : Value(body.to_text());
  const std::optional<Value> fitted = fit_charset(plain, content_type);
  return std::string(fitted ? fitted->raw() : plain.raw());
}

Result<void> check_losses(const Exchange& exchange, const Options& options,
                          const amqp::WireMessage& wire, const EvalScope& scope) {
  using namespace envelope;
  const Parts set = (wire.correlation_id.is_null() ? 0 : kCorrelationId) |
                    (wire.subject.empty() ? 0 : kType) | (wire.ttl_ms == 0 ? 0 : kExpiration) |
                    (wire.group_id.empty() && wire.annotations.items.empty() ? 0 : kKey);
  return check(exchange,
               {.holds = set | kEncoding | kEmptyHeader | (kCorrelationId | kType | kExpiration),
                .keep = options.config.flag("keepEnvelope"),
                .items = Target::Items::with_one_envelope},
               scope);
}

}  // namespace

Data lock_token(std::string tag) {
  tag.resize(16);
  std::reverse(tag.begin(), tag.begin() + 4);
  std::swap(tag[4], tag[5]);
  std::swap(tag[6], tag[7]);
  return Data::uuid(std::move(tag));
}

Result<Message> from_wire(amqp::WireMessage wire, const Data& token) {
  if (wire.properties.items.size() > 2 * kPropertiesMax)
    return Error(ErrorKind::data, "it has more than 2000 application properties");
  Message out;
  Value properties = wire.properties.is_null() ? Value(Object()) : amqp::to_value(wire.properties);
  for (const auto& [name, value] : *properties.as_object())
    if (!is_engine_header(name)) out.headers.set(name, value, received_origin(name));
  HeaderTypes types;
  const std::vector<Data>& items = wire.properties.items;
  for (size_t i = 0; i + 1 < items.size(); i += 2)
    if (find_invalid_utf8(items[i].bytes) == std::string::npos)
      types.note(items[i].bytes, amqp::type_name(items[i + 1]));
  types.write(out.headers);
  if (const std::string_view trace = out.headers.text("Diagnostic-Id");
      trace.starts_with("00-") && !out.headers.find("traceparent"))
    out.headers.set("traceparent", Value(trace));
  if (!wire.content_type.empty()) out.headers.set("Content-Type", wire.content_type);
  const auto put = [&](const char* name, const Data& value) {
    if (!value.is_null() && !(value.is_text() && value.bytes.empty()))
      out.headers.append(std::string("amqp.servicebus.") + name, amqp::to_value(value));
  };
  const auto copy = [&](const char* name, const Data& map, const char* key) {
    if (const Data* const value = map.find(key)) put(name, *value);
  };
  out.headers.append("amqp.servicebus.applicationProperties", std::move(properties));
  put("messageId", wire.message_id);
  put("correlationId", wire.correlation_id);
  put("contentType", Data::string(wire.content_type));
  put("subject", Data::string(wire.subject));
  put("type", Data::string(wire.subject));  // its name among the properties of all brokers
  put("to", Data::string(wire.to));
  put("replyTo", Data::string(wire.reply_to));
  put("sessionId", Data::string(wire.group_id));
  put("replyToSessionId", Data::string(wire.reply_to_group_id));
  put("deliveryCount", Data::of(Type::int64, wire.delivery_count));
  put("lockToken", token);
  const bool spans = wire.creation_time > 0 && wire.expiry_time > wire.creation_time;
  const int64_t life_ms = spans ? wire.expiry_time - wire.creation_time : wire.ttl_ms;
  if (life_ms != 0) put("timeToLive", Data::of(Type::int64, life_ms));
  if (wire.expiry_time != 0) put("expiresAt", Data::of(Type::timestamp, wire.expiry_time));
  copy("sequenceNumber", wire.annotations, "x-opt-sequence-number");
  copy("enqueuedSequenceNumber", wire.annotations, "x-opt-enqueue-sequence-number");
  copy("enqueuedTime", wire.annotations, "x-opt-enqueued-time");
  copy("lockedUntil", wire.annotations, "x-opt-locked-until");
  copy("scheduledEnqueueTime", wire.annotations, kScheduled);
  copy("partitionKey", wire.annotations, kPartitionKey);
  copy("deadLetterSource", wire.annotations, "x-opt-deadletter-source");
  copy("deadLetterReason", wire.properties, "DeadLetterReason");
  copy("deadLetterErrorDescription", wire.properties, "DeadLetterErrorDescription");
  out.body = amqp::take_body(wire);
  if (out.body.is_bytes()) read_by_type(out.body, wire.content_type);
  envelope::note_encoding(out, wire.content_encoding);
  return out;
}

Result<Outgoing> to_wire(const Exchange& exchange, const Options& options, Scope& scope,
                         WallTime real_now) {
  const Headers& headers = exchange.message.headers;
  Settings settings{exchange, options, scope};
  const Value& body = exchange.message.body;
  Outgoing out;
  amqp::WireMessage wire;
  wire.durable = true;
  wire.body_kind = amqp::BodyKind::data;
  wire.group_id = out.session =
      settings.text("sessionId", options.sessions ? exchange.key : "", kIdMax);
  out.partition = settings.text("partitionKey", "", kIdMax);
  if (!out.partition.empty()) {
    if (!out.session.empty() && out.session != out.partition)
      settings.fail("partitionKey differs from sessionId",
                    "leave it out: a session chooses the partition");
    wire.annotations.add(Data::symbol(kPartitionKey), Data::string(out.partition));
  }
  const Value* const received = headers.find("amqp.servicebus.correlationId");  // can be a number
  const std::string correlation =
      settings.text("correlationId", received ? received->to_text() : "");
  if (!correlation.empty()) wire.correlation_id = Data::string(correlation);
  wire.subject = settings.text("subject");
  wire.to = settings.text("to");
  wire.reply_to = settings.text("replyTo");
  wire.reply_to_group_id = settings.text("replyToSessionId", "", kIdMax);
  wire.properties = application_properties(settings);
  set_times(settings, real_now, wire);
  const std::string type = settings.text("contentType", headers.text("Content-Type"));
  const List* const list = body.as_list();
  const size_t count = list ? list->size() : 1;
  const size_t suffix = list ? std::to_string(count).size() + 1 : 0;
  const std::string call = message_id(headers);
  const std::string id =
      settings.text("messageId", call.empty() ? scope.rng.uuid() : call, kIdMax - suffix);
  if (settings.error) return *settings.error;
  if (Result<void> kept = check_losses(exchange, options, wire, scope.eval()); !kept)
    return kept.error();
  wire.body.resize(1);
  size_t total = 0;
  for (size_t i = 0; i < count; ++i) {
    wire.message_id = Data::string(list ? id + "#" + std::to_string(i) : id);
    wire.content_type = type;
    if (const std::string event = item_event_id(exchange.message, i); !event.empty())
      for (size_t at = 0; at + 1 < wire.properties.items.size(); at += 2)
        if (wire.properties.items[at].bytes == kEventId)
          wire.properties.items[at + 1] = Data::string(event);
    wire.body[0] = Data::binary(bytes_of(list ? (*list)[i] : body, wire.content_type));
    wire.content_encoding = envelope::encoding_of(headers, wire.body[0].bytes);
    out.items.push_back({wire.message_id.bytes, amqp::encode(wire)});
    total += out.items.back().bytes.size();
    if (total > kExchangeBytesMax)
      return Error(ErrorKind::data,
                   options.uri + ": the messages of one exchange take more than 256 MB",
                   "`split` the body first");
  }
  return out;
}

Result<Data> sequence_numbers(const Exchange& exchange, const Options& options, Scope& scope) {
  // The option wins here: an earlier step that has scheduled another message leaves the header.
  const ExpressionPtr option = options.config.expression("sequenceNumber");
  Settings settings{exchange, options, scope};
  Result<Value> given = option ? option->evaluate(exchange, scope.eval())
                               : Result<Value>(settings.value("sequenceNumber"));
  if (!given) return given.error();
  const Result<Value> parsed = parse_json(given->to_text());
  const Value numbers = parsed ? *parsed : Value();
  Data out = Data::array({});
  for (const Value& one : numbers.is_list() ? *numbers.as_list() : List(1, numbers)) {
    const std::optional<int64_t> number = one.to_int();
    if (!number)
      return Error(ErrorKind::data, options.uri + ": sequenceNumber is missing, or no whole number",
                   std::string("give what scheduleMessages has left in ") + kSequenceHeader);
    out.items.push_back(Data::of(Type::int64, *number));
  }
  return out;
}

void flatten(Message& message) {
  for (const char* const name : {kPropertiesHeader, kSequenceHeader})
    if (const Value* const value = message.headers.find(name); value && !value->is_null())
      message.headers.set(name, value->to_text());
  preserve_body(message);
}

}  // namespace drom::servicebus
