#include "connectors/redis/message.hpp"

#include <set>

#include "model/typed_body.hpp"
#include "spi/unreadable.hpp"

namespace drom::redis {
namespace {

constexpr std::string_view kContentType = "Content-Type";
constexpr std::string_view kJavaMagic("\xAC\xED\x00\x05", 4);
// Holds a header that has the name of the body's field.
constexpr std::string_view kDisplaced = "drom.header";
constexpr size_t kHeadersMax = 1000;

// Redis allows a name twice in one entry. The first one counts.
Object as_map(const Reply& fields) {
  Object out;
  std::set<std::string_view> seen = {kKeyField};
  for (size_t i = 0; i < fields.items.size(); i += 2)
    if (seen.insert(fields[i].text).second)
      out.append(fields[i].text, text_or_bytes(fields[i + 1].text));
  return out;
}

}  // namespace

void add_value(Command& command, const Value& value) {
  if (value.is_text() || value.is_bytes())
    command.add(value.raw());
  else
    command.add(value.to_text());
}

Result<void> check_readable(std::string_view data, Serializer serializer) {
  if (serializer == Serializer::bytes || !data.starts_with(kJavaMagic)) return {};
  return Error(ErrorKind::data, "the Redis value was written by Java serialization",
               "give its writer a StringRedisSerializer, or pass it on with serializer=bytes");
}

void set_body(Exchange& exchange, Bytes data, Serializer serializer) {
  const Result<void> readable = check_readable(data.view(), serializer);
  if (!readable) fail_unreadable(exchange, readable.error());
  exchange.message.body = Bytes::received(std::move(data));
}

void add_fields(Command& command, const Message& message, std::string_view body_field) {
  const broker::WireForm form = broker::wire_form(message);
  command.add(body_field).add(form.body.raw());
  if (!form.content_type.empty()) command.add(kContentType).add(form.content_type);
  for (const Headers::Entry* const entry : form.headers)
    add_value(command.add(entry->first == body_field ? kDisplaced : entry->first), entry->second);
}

void read_fields(Exchange& exchange, const std::shared_ptr<const Reply>& fields,
                 std::string_view body_field) {
  Message& message = exchange.message;
  const Reply& body = fields->field(body_field);
  if (body.is_nil()) {
    message.body = as_map(*fields);
    return;
  }
  message.body = Bytes::received(Bytes(fields, body.text));
  if (fields->items.size() > 2 * kHeadersMax)
    return fail_unreadable(
        exchange, Error(ErrorKind::data,
                        "the entry has more than " + std::to_string(kHeadersMax) + " headers",
                        "set bodyField to a name that it lacks, to read it as a map"));
  for (size_t i = 0; i < fields->items.size(); i += 2) {
    std::string_view name = (*fields)[i].text;
    if (name == body_field) continue;
    if (name == kDisplaced) name = body_field;
    broker::receive_header(message.headers, name, text_or_bytes((*fields)[i + 1].text));
  }
  read_by_type(message.body, message.headers.text(kContentType));
}

}  // namespace drom::redis
