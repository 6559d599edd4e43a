#include "broker/message.hpp"

#include "model/record_headers.hpp"
#include "model/typed_body.hpp"

namespace drom::broker {
namespace {

constexpr std::string_view kContentType = "Content-Type";

}  // namespace

WireForm wire_form(const Message& message) {
  WireForm out;
  const Value& body = message.body;
  const Value* const given = message.headers.find(kContentType);
  if (given) out.content_type = given->to_text();
  if (!given && (body.is_list() || body.is_object())) out.content_type = "application/json";
  std::optional<Value> encoded;
  if (!out.content_type.empty()) encoded = fit_charset(body, out.content_type);
  if (encoded)
    out.body = std::move(*encoded);
  else
    out.body = body;
  if (!out.body.is_text() && !out.body.is_bytes()) out.body = Value(out.body.to_text());
  for (const Headers::Entry& entry : message.headers)
    if (&entry.second != given && !entry.second.is_null() && !stays_behind(entry))
      out.headers.push_back(&entry);
  return out;
}

void receive_header(Headers& headers, std::string_view name, Value value) {
  if (is_engine_header(name) || has_header_injection(name)) return;
  if (headers.find(name) && received_origin(name) == HeaderOrigin::route)
    return append_latest(headers, name, value);
  headers.set(name, std::move(value), received_origin(name));
}

void receive_body(Message& message, Bytes body) {
  message.body = Bytes::received(std::move(body));
  read_by_type(message.body, message.headers.text(kContentType));
}

}  // namespace drom::broker
