#include "connectors/amqp/mapping.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "expr/guess.hpp"
#include "model/attachment.hpp"
#include "model/spare_headers.hpp"
#include "model/typed_body.hpp"
#include "net/amqp/type_names.hpp"
#include "spi/envelope.hpp"
#include "spi/header_types.hpp"
#include "spi/kept_form.hpp"
#include "spi/with_call_ids.hpp"

namespace drom::jms {
namespace {

using amqp::Data;
using amqp::Type;
using amqp::WireMessage;

constexpr size_t kPropertiesMax = 1000;
constexpr size_t kEntryNameMax = 255;
// Artemis closes the connection when the properties do not fit a record of its journal.
constexpr size_t kPropertyBytesMax = 128 * 1024;
constexpr std::string_view kOctets = "application/octet-stream";
constexpr std::string_view kAnnotation = "JMS_AMQP_MA_";
constexpr std::string_view kUuidId = "ID:AMQP_UUID:";
constexpr std::string_view kNumberId = "ID:AMQP_ULONG:";
constexpr std::string_view kBinaryId = "ID:AMQP_BINARY:";
constexpr std::string_view kBareId = "ID:AMQP_NO_PREFIX:";

bool begins(std::string_view name, std::string_view prefix) {
  return iequals(name.substr(0, prefix.size()), prefix);
}

// Headers that stand for fields of the message, and so are no properties.
bool is_field(std::string_view name) {
  static constexpr std::string_view kFields[] = {
      "MessageID", "CorrelationID", "DeliveryMode", "Destination",   "Expiration",
      "Priority",  "Redelivered",   "ReplyTo",      "Timestamp",     "Type",
      "XGroupID",  "XGroupSeq",     "XUserID",      "XDeliveryCount"};
  const auto is = [&](std::string_view field) { return iequals(name.substr(3), field); };
  return begins(name, "JMS") && (begins(name, kAnnotation) || std::ranges::any_of(kFields, is));
}

// Properties by which a broker schedules, repeats, routes or drops a message.
bool instructs_broker(std::string_view name) {
  return begins(name, "_AMQ") || begins(name, "AMQ_") || begins(name, "JMS_") ||
         name == "scheduledJobId";
}

std::string hex(std::string_view raw) { return ascii_upper(to_hex(raw)); }

// A broker that cannot decode a string closes the connection.
std::string valid_text(std::string text) {
  if (find_invalid_utf8(text) == std::string::npos) return text;
  return hex(text);
}

Data id_data(const std::string& text, const PeerTraits& peer) {
  if (text.starts_with(kBareId)) return Data::string(text.substr(kBareId.size()));
  if (text.starts_with(kBinaryId))
    if (const auto raw = from_hex(text.substr(kBinaryId.size()))) return Data::binary(*raw);
  if (peer.typed_ids && text.starts_with(kUuidId)) {
    const auto raw = from_hex(replace_all(text.substr(kUuidId.size()), "-", ""));
    if (raw && raw->size() == 16) return Data::uuid(*raw);
  }
  uint64_t number = 0;
  if (peer.typed_ids && text.starts_with(kNumberId) &&
      to_number(text.substr(kNumberId.size()), number))
    return Data::of(Type::uint64, static_cast<int64_t>(number));
  return Data::string(text);
}

// JMS reads an int as a long too, but not the reverse, and it has no type for times.
Data jms_value(const Value& value) {
  if (value.as_time()) return Data::string(value.to_text());
  Data out = amqp::from_value(value);
  if (out.type == Type::int64 && std::in_range<int32_t>(out.number)) out.type = Type::int32;
  return out;
}

// Entries of a MapMessage or StreamMessage are noted beside the headers.
std::string entry_name(std::string_view key) { return "\t" + std::string(key); }

// Writes values in the types in which they were received.
struct Typer {
  Data operator()(std::string_view name, const Value& value) const {
    const std::string_view type = types.of(name);
    const bool usable = !type.empty() && (peer.amqp_types || amqp::is_jms_type(type));
    std::optional<Data> out = usable ? amqp::in_type(value, type) : std::nullopt;
    return out ? std::move(*out) : jms_value(value);
  }
  HeaderTypes types;
  const PeerTraits& peer;
};

void note_body(const WireMessage& wire, HeaderTypes& types) {
  size_t place = 0;
  const auto note = [&](std::string_view key, const Data& item) {
    if (place++ < kPropertiesMax && key.size() <= kEntryNameMax)
      types.note(entry_name(key), amqp::type_name(item));
  };
  for (const Data& section : wire.body) {
    const std::vector<Data>& items = section.items;
    for (size_t i = 0; section.type == Type::list && i < items.size(); ++i)
      note(std::to_string(place), items[i]);
    for (size_t i = 0; section.type == Type::map && i < items.size(); i += 2)
      if (items[i].is_text()) note(valid_text(items[i].bytes), items[i + 1]);
  }
}

MessageType type_of(const Value& body) {
  if (body.is_null()) return MessageType::empty;
  if (body.is_object()) return MessageType::map;
  if (body.is_list()) return MessageType::stream;
  const bool binary = body.is_bytes() || find_invalid_utf8(body.raw()) != std::string::npos;
  return binary ? MessageType::bytes : MessageType::text;
}

Result<void> write_body(const Value& body, MessageType type, std::string& content_type,
                        const Typer& typed, WireMessage& out) {
  const auto unfit = [&](const std::string& name, const char* hint) {
    return Error(
        ErrorKind::data,
        "this body of kind " + std::string(to_string(body.kind())) + " cannot be a " + name, hint);
  };
  Data& section = out.body.emplace_back();
  switch (type) {
    case MessageType::empty: break;
    case MessageType::text:
      if (body.is_null()) break;
      section = Data::string(body.is_bytes() ? std::string(body.letters()) : body.to_text());
      if (find_invalid_utf8(section.bytes) != std::string::npos)
        return unfit("TextMessage", "it is not UTF-8; use jmsMessageType=Bytes");
      fit_utf8(content_type);
      break;
    case MessageType::bytes: {
      const Value fitted = fit_charset(body, content_type).value_or(body);
      section = Data::binary(fitted.is_bytes() ? std::string(fitted.raw()) : fitted.to_text());
      out.body_kind = amqp::BodyKind::data;
      const bool ascii =
          std::ranges::all_of(content_type, [](unsigned char c) { return c < 0x80; });
      // Without the annotation of its type, Qpid JMS decodes a body of a textual type as UTF-8. The
      // type x-java would make a Java consumer deserialize the body.
      const bool readable =
          typed.peer.keeps_annotations || find_invalid_utf8(section.bytes) == std::string::npos;
      const bool usable =
          readable && ascii && !content_type.empty() && !begins(content_type, "application/x-java");
      out.content_type = usable ? content_type : kOctets;
      break;
    }
    case MessageType::map:
      if (!body.is_object()) return unfit("MapMessage", "`unmarshal` it to a map first");
      section.type = Type::map;
      for (const auto& [key, item] : *body.as_object())
        section.add(Data::string(valid_text(key)), typed(entry_name(key), item));
      break;
    case MessageType::stream:
      section.type = Type::list;
      out.body_kind = amqp::BodyKind::sequence;
      if (body.is_list())
        for (const Value& item : *body.as_list())
          section.items.push_back(typed(entry_name(std::to_string(section.items.size())), item));
      else
        section.items.push_back(body.is_bytes() ? Data::binary(std::string(body.raw()))
                                                : jms_value(body));
      break;
  }
  return {};
}

Result<void> write_properties(const Headers& headers, const std::string& content_type,
                              const MappingOptions& options, const Typer& typed, WireMessage& out) {
  size_t bytes = out.subject.size() + out.group_id.size() + out.correlation_id.bytes.size();
  size_t count = 0;
  for (const Headers::Entry& entry : headers) {
    const auto& [name, value] = entry;
    // AMQP allows only simple values here.
    if (value.is_null() || value.is_list() || value.is_object()) continue;
    const bool is_type = !content_type.empty() && iequals(name, "Content-Type");
    if (is_field(name) || (is_type ? is_local_header(entry) : stays_behind(entry))) continue;
    if (entry.origin != HeaderOrigin::route && instructs_broker(name)) continue;
    std::string key = valid_text(name);
    if (options.encode_names) key = replace_all(replace_all(key, ".", "_DOT_"), "-", "_HYPHEN_");
    if (!is_trace_header(name, value)) {
      bytes += key.size() + value.raw().size();
      ++count;
    }
    out.properties.add(Data::string(std::move(key)),
                       is_type ? jms_value(content_type) : typed(name, value));
  }
  if (bytes <= kPropertyBytesMax && count <= kPropertiesMax) return {};
  return Error(ErrorKind::data,
               "the message has " + std::to_string(count) + " headers of " + std::to_string(bytes) +
                   " bytes; the limits are 1000 and 128 KiB",
               "move the data to the body, or use `removeHeaders`");
}

Result<void> write_qos(const Exchange& exchange, const MappingOptions& options, WireMessage& out) {
  Result<void> result;
  const auto number = [&](const std::string& name, int64_t least, int64_t most) {
    const Value* const header = own_header(exchange, name);
    std::optional<int64_t> read = header ? header->to_int() : std::nullopt;
    if (header && name == "JMSDeliveryMode" && header->raw() == "PERSISTENT") read = 2;
    if (header && name == "JMSDeliveryMode" && header->raw() == "NON_PERSISTENT") read = 1;
    if (header && (!read || *read < least || *read > most))
      result = Error(ErrorKind::data, "the header " + name + " is no number from " +
                                          std::to_string(least) + " to " + std::to_string(most));
    return read;
  };
  if (const auto place = number("JMSXGroupSeq", INT32_MIN, INT32_MAX))
    out.group_sequence = static_cast<uint32_t>(*place);
  out.durable = options.persistent;
  out.priority = options.priority;
  int64_t life_ms = options.time_to_live.count();
  if (options.keeps_envelope) {
    const Headers& headers = exchange.message.headers;
    if (const Value* const priority = envelope::property(headers, "priority"))
      out.priority =
          static_cast<uint8_t>(std::clamp<int64_t>(priority->to_int().value_or(0), 0, 255));
    if (const Value* const life = envelope::property(headers, "expiration"))
      life_ms = std::clamp<int64_t>(life->to_int().value_or(INT32_MAX), 1, UINT32_MAX);
  }
  if (options.preserve_qos) {
    if (const auto mode = number("JMSDeliveryMode", 1, 2)) out.durable = *mode == 2;
    if (const auto priority = number("JMSPriority", 0, 9))
      out.priority = static_cast<uint8_t>(*priority);
    if (const auto end = number("JMSExpiration", 0, INT64_MAX); end > 0)
      life_ms = std::max<int64_t>(1, *end - out.creation_time);
  }
  if (life_ms > 0 && !options.no_time_to_live) {
    out.expiry_time = out.creation_time + life_ms;
    if (life_ms <= INT32_MAX) out.ttl_ms = static_cast<uint32_t>(life_ms);
  }
  return result;
}

void annotate(const char* name, auto code, const PeerTraits& peer, WireMessage& out) {
  if (peer.annotations)
    out.annotations.add(Data::symbol(name), Data::of(Type::int8, static_cast<int64_t>(code)));
}

void read_fields(const WireMessage& wire, const std::string& destination, Headers& out) {
  const auto text = [&](const char* name, const std::string& value) {
    if (!value.empty()) out.append(name, valid_text(value));
  };
  const std::string id = id_text(wire.message_id);
  text("JMSMessageID", id.empty() || id.starts_with("ID:") ? id : std::string(kBareId) + id);
  text("JMSCorrelationID", id_text(wire.correlation_id));
  text("JMSDestination", destination);
  text("JMSReplyTo", wire.reply_to);
  text("JMSType", wire.subject);
  text("JMSXGroupID", wire.group_id);
  text("JMSXUserID", wire.user_id);
  if (wire.group_sequence) out.append("JMSXGroupSeq", static_cast<int32_t>(*wire.group_sequence));
  out.append("JMSDeliveryMode", wire.durable ? 2 : 1);
  out.append("JMSPriority", std::min<int>(wire.priority, 9));
  out.append("JMSTimestamp", wire.creation_time);
  out.append("JMSExpiration", wire.expiry_time);
  out.append("JMSRedelivered", wire.delivery_count > 0);
  out.append("JMSXDeliveryCount", int64_t{wire.delivery_count} + 1);
}

}  // namespace

const Value* own_header(const Exchange& exchange, std::string_view name) {
  for (const Headers::Entry& entry : exchange.message.headers)
    if (entry.origin == HeaderOrigin::route && iequals(entry.first, name))
      return entry.second.is_null() ? nullptr : &entry.second;
  return nullptr;
}

std::string id_text(const Data& id) {
  if (id.type == Type::binary) return std::string(kBinaryId) + hex(id.bytes);
  if (id.type != Type::uuid && !id.integer() && id.type != Type::uint64) return id.bytes;
  return std::string(id.type == Type::uuid ? kUuidId : kNumberId) + amqp::to_value(id).to_text();
}

Result<WireMessage> to_wire(const Exchange& exchange, const Destination& to,
                            const MappingOptions& options, const PeerTraits& peer,
                            const Shard& shard) {
  const Message& message = exchange.message;
  if (message.body.is_null() && !options.null_body)
    return Error(ErrorKind::data, "the exchange has no body, and allowNullBody is false");
  const auto text = [&](std::string_view name, std::string_view property = {}) {
    const Value* header = own_header(exchange, name);
    if (!header && !property.empty() && options.keeps_envelope)
      header = envelope::property(message.headers, property);
    return header ? valid_text(header->to_text()) : std::string();
  };
  const std::string wanted = text("CamelJmsMessageType");
  std::optional<MessageType> type = wanted.empty() ? options.type : message_type(wanted);
  if (!type && !wanted.empty())
    return Error(ErrorKind::data, "CamelJmsMessageType cannot be '" + wanted + "'",
                 "write Text, Bytes, Map or Stream");
  if (!type) type = type_of(message.body);

  WireMessage out;
  const std::string call = message_id(message.headers);
  out.message_id = Data::string(call.starts_with("ID:") && call == text("JMSMessageID")
                                    ? call
                                    : "ID:" + (call.empty() ? shard.rng.uuid() : call));
  if (const std::string id = text("JMSCorrelationID", "correlationId"); !id.empty())
    out.correlation_id = id_data(id, peer);
  out.to = address_of(to, peer);
  out.subject = text("JMSType", "type");
  out.group_id = text("JMSXGroupID");
  if (out.group_id.empty() && options.group_by_key && !attached<KeyIsGroup>(exchange))
    out.group_id = valid_text(std::string(own_key(exchange)));
  out.creation_time =
      std::chrono::floor<milliseconds>(shard.clock.wall().time_since_epoch()).count();
  annotate("x-opt-jms-msg-type", *type, peer, out);
  annotate("x-opt-jms-dest", to.kind, peer, out);
  if (options.delay.count() > 0) {
    if (!peer.delays) return lacks(peer, "delayed delivery", "use the step `delay`, or an outbox");
    out.annotations.add(Data::symbol("x-opt-delivery-time"),
                        Data::of(Type::int64, out.creation_time + options.delay.count()));
  }
  std::string content_type(message.headers.text("Content-Type"));
  const Typer typed{HeaderTypes(message.headers), peer};
  Result<void> done = write_body(message.body, *type, content_type, typed, out);
  if (done) done = write_properties(message.headers, content_type, options, typed, out);
  if (done) done = write_qos(exchange, options, out);
  if (!done) return done.error();
  out.content_encoding = options.content_encoding.value_or(
      std::string(envelope::encoding_of(message.headers, out.body.front().bytes)));
  return out;
}

Result<void> check_losses(const Exchange& exchange, const MappingOptions& options,
                          const EvalScope& scope) {
  using namespace envelope;
  constexpr int64_t kUsualPriority = 4;
  const Parts set = (own_header(exchange, "JMSCorrelationID") ? kCorrelationId : 0) |
                    (own_header(exchange, "JMSType") ? kType : 0) |
                    (options.priority != kUsualPriority ? kPriority : 0) |
                    (options.time_to_live.count() > 0 ? kExpiration : 0);
  return envelope::check(
      exchange,
      {.holds = set | kKey | kTombstone | kEmptyHeader | kEncoding | (kProperties & ~kAppId),
       .keep = options.keeps_envelope},
      scope);
}

Result<Message> from_wire(WireMessage& wire, const std::string& destination,
                          const MappingOptions& options) {
  const std::vector<Data>& properties = wire.properties.items;
  const std::vector<Data>& annotations = wire.annotations.items;
  // Brokers add some of their own.
  if (properties.size() + annotations.size() > 4 * kPropertiesMax)
    return Error(ErrorKind::data, "the message has more than 2000 properties and annotations");
  Message out;
  HeaderTypes types;
  out.headers.reserve(properties.size() / 2 + 10);
  for (size_t i = 0; i < properties.size(); i += 2) {
    std::string name = valid_text(properties[i].bytes);
    if (options.encode_names) name = replace_all(replace_all(name, "_DOT_", "."), "_HYPHEN_", "-");
    if (name.empty() || is_engine_header(name) || is_field(name)) continue;
    out.headers.set(name, amqp::to_value(properties[i + 1]),
                    instructs_broker(name) ? HeaderOrigin::parameter : received_origin(name));
    types.note(name, amqp::type_name(properties[i + 1]));
  }
  for (size_t i = 0; options.annotations_as_headers && i < annotations.size(); i += 2)
    out.headers.set(std::string(kAnnotation) + valid_text(annotations[i].bytes),
                    amqp::to_value(annotations[i + 1]));
  if (!wire.content_type.empty() && wire.content_type != kOctets &&
      !out.headers.find("Content-Type"))
    out.headers.append("Content-Type", valid_text(wire.content_type));
  read_fields(wire, destination, out.headers);
  note_body(wire, types);
  types.write(out.headers);
  out.body = amqp::take_body(wire);
  if (out.body.is_bytes()) read_by_type(out.body, out.headers.text("Content-Type"));
  envelope::note_encoding(out, wire.content_encoding);
  return out;
}

void to_kept_form(Message& message) {
  message.headers.erase_if([](const Headers::Entry& entry) {
    return entry.origin != HeaderOrigin::route &&
           (is_field(entry.first) || instructs_broker(entry.first));
  });
  preserve_body(message);
}

void set_reply_to(const Destination& to, const PeerTraits& peer, WireMessage& wire) {
  wire.reply_to = valid_text(address_of(to, peer));
  annotate("x-opt-jms-reply-to", to.kind, peer, wire);
}

std::optional<Destination> reply_to_of(const WireMessage& wire) {
  if (wire.reply_to.empty()) return std::nullopt;
  Destination out{read_destination(wire.reply_to, Destination::Kind::queue).kind,
                  valid_text(wire.reply_to), true};
  const Data* const kind = wire.annotations.find("x-opt-jms-reply-to");
  if (kind && kind->number >= 0 && kind->number <= 3)
    out.kind = static_cast<Destination::Kind>(kind->number);
  return out;
}

}  // namespace drom::jms
