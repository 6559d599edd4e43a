#include "net/amqp/message.hpp"

#include <algorithm>
#include <array>

#include "base/utf8.hpp"

namespace drom::amqp {
namespace {

enum Section : uint8_t {
  kHeader = 0x70,
  kDeliveryAnnotations,
  kAnnotations,
  kProperties,
  kApplicationProperties,
  kData,
  kSequence,
  kValue,
  kFooter,
};

void put_section(int code, const Data& content, std::string& out) {
  out.append("\x00\x53", 2) += static_cast<char>(code);
  encode(content, out);
}

template <class... Fields>
void put_fields(Section code, std::string& out, Fields... fields) {
  Data list = Data::list({});
  list.items.reserve(sizeof...(fields));
  (list.items.push_back(std::move(fields)), ...);
  while (!list.items.empty() && list.items.back().is_null()) list.items.pop_back();
  if (!list.items.empty()) put_section(code, list, out);
}

Data field(Type type, const std::string& text) {
  return text.empty() ? Data() : Data{type, 0, text, {}};
}
Data field(Type type, int64_t number) { return number == 0 ? Data() : Data::of(type, number); }

// A descriptor is a number or a name.
int64_t code_of(const Data& descriptor) {
  static constexpr std::array<std::string_view, 9> kNames = {"amqp:header:list",
                                                             "amqp:delivery-annotations:map",
                                                             "amqp:message-annotations:map",
                                                             "amqp:properties:list",
                                                             "amqp:application-properties:map",
                                                             "amqp:data:binary",
                                                             "amqp:amqp-sequence:list",
                                                             "amqp:amqp-value:*",
                                                             "amqp:footer:map"};
  if (descriptor.type != Type::symbol) return descriptor.integer().value_or(0);
  return kHeader + (std::find(kNames.begin(), kNames.end(), descriptor.bytes) - kNames.begin());
}

void read_header(std::vector<Data>& fields, WireMessage& out) {
  fields.resize(5);
  out.durable = fields[0].number != 0;
  if (!fields[1].is_null()) out.priority = static_cast<uint8_t>(fields[1].number);
  out.ttl_ms = static_cast<uint32_t>(fields[2].number);
  out.first_acquirer = fields[3].number != 0;
  out.delivery_count = static_cast<uint32_t>(fields[4].number);
}

void read_properties(std::vector<Data>& fields, WireMessage& out) {
  fields.resize(13);
  out.message_id = std::move(fields[0]);
  out.user_id = std::move(fields[1].bytes);
  out.to = std::move(fields[2].bytes);
  out.subject = std::move(fields[3].bytes);
  out.reply_to = std::move(fields[4].bytes);
  out.correlation_id = std::move(fields[5]);
  out.content_type = std::move(fields[6].bytes);
  out.content_encoding = std::move(fields[7].bytes);
  out.expiry_time = fields[8].number;
  out.creation_time = fields[9].number;
  out.group_id = std::move(fields[10].bytes);
  if (!fields[11].is_null()) out.group_sequence = static_cast<uint32_t>(fields[11].number);
  out.reply_to_group_id = std::move(fields[12].bytes);
}

// False if the section is unknown, has the wrong type, or does not fit the body so far.
bool read_section(int64_t code, Data content, WireMessage& out) {
  const auto is = [found = content.type](Type type) {
    return found == type || found == Type::null;
  };
  switch (code) {
    case kHeader: read_header(content.items, out); return is(Type::list);
    case kProperties: read_properties(content.items, out); return is(Type::list);
    case kDeliveryAnnotations: out.delivery_annotations = std::move(content); return is(Type::map);
    case kAnnotations: out.annotations = std::move(content); return is(Type::map);
    case kApplicationProperties: out.properties = std::move(content); return is(Type::map);
    case kFooter: return true;
    case kData:
    case kSequence:
    case kValue: {
      const auto kind = static_cast<BodyKind>(code);
      if (!out.body.empty() && (kind != out.body_kind || code == kValue)) return false;
      out.body_kind = kind;
      out.body.push_back(std::move(content));
      return code == kValue || is(code == kData ? Type::binary : Type::list);
    }
    default: return false;
  }
}

}  // namespace

std::string encode(const WireMessage& message) {
  const WireMessage& m = message;
  std::string out;
  out.reserve(512 + (m.body.empty() ? 0 : m.body[0].bytes.size()));
  put_fields(kHeader, out, Data::boolean(m.durable), Data::of(Type::uint8, m.priority),
             field(Type::uint32, m.ttl_ms), field(Type::boolean, m.first_acquirer ? 1 : 0),
             field(Type::uint32, m.delivery_count));
  if (!m.delivery_annotations.is_null())
    put_section(kDeliveryAnnotations, m.delivery_annotations, out);
  if (!m.annotations.is_null()) put_section(kAnnotations, m.annotations, out);
  put_fields(kProperties, out, m.message_id, field(Type::binary, m.user_id),
             field(Type::string, m.to), field(Type::string, m.subject),
             field(Type::string, m.reply_to), m.correlation_id, field(Type::symbol, m.content_type),
             field(Type::symbol, m.content_encoding), field(Type::timestamp, m.expiry_time),
             field(Type::timestamp, m.creation_time), field(Type::string, m.group_id),
             m.group_sequence ? Data::of(Type::uint32, *m.group_sequence) : Data(),
             field(Type::string, m.reply_to_group_id));
  if (!m.properties.is_null()) put_section(kApplicationProperties, m.properties, out);
  for (const Data& section : m.body) put_section(static_cast<int>(m.body_kind), section, out);
  if (m.body.empty()) put_section(kValue, Data(), out);  // the standard requires a body
  return out;
}

Result<WireMessage> decode_message(std::string_view bytes) {
  WireMessage out;
  size_t items_left = kItemsMax;
  const size_t size = bytes.size();
  while (!bytes.empty()) {
    const size_t offset = size - bytes.size();
    Result<Data> section = decode(bytes, items_left);
    if (!section) return std::move(section.error());
    if (section->type != Type::described ||
        !read_section(code_of(section->items[0]), std::move(section->items[1]), out))
      return Error(ErrorKind::data,
                   "invalid AMQP message: no valid section at byte " + std::to_string(offset));
  }
  return out;
}

Value take_body(WireMessage& message) {
  if (message.body.empty()) return {};
  Data all = std::move(message.body[0]);
  for (size_t i = 1; i < message.body.size(); ++i) {
    all.bytes += message.body[i].bytes;
    for (Data& item : message.body[i].items) all.items.push_back(std::move(item));
  }
  message.body.clear();
  if (message.body_kind == BodyKind::sequence) all.type = Type::list;
  if (message.body_kind == BodyKind::data || all.type == Type::binary)
    return Bytes::received(Bytes(std::move(all.bytes)));
  if (all.is_text() && find_invalid_utf8(all.bytes) == std::string_view::npos)
    return std::move(all.bytes);
  return to_value(all);
}

}  // namespace drom::amqp
