// All that the receiver of a send can see beside its operation and body. Event loop thread only.
#include "prove/stage.hpp"
#include "spi/call_id.hpp"

namespace drom::prove {
namespace {

Value digest(std::string_view text) { return std::to_string(std::hash<std::string_view>()(text)); }

bool is_seen(const Headers::Entry& header, const DeliverySemantics& semantics) {
  const std::string_view name = header.first;
  if (!is_local_header(header))
    return header.origin == HeaderOrigin::route || !stays_behind(header);
  return std::ranges::any_of(semantics.obeyed_headers, [&](const std::string& begin) {
    return iequals(name.substr(0, begin.size()), begin);
  });
}

}  // namespace

Value request_of(const Exchange& exchange, Scope& scope, Producer& real, const Described& endpoint,
                 const std::string& content_type) {
  const DeliverySemantics& semantics = endpoint.semantics;
  const auto* const receiver = interface_of<Receiver>(real);
  Object parts, labels;
  for (const Headers::Entry& header : exchange.message.headers) {
    const std::string& name = header.first;
    if (!is_seen(header, semantics) || (!content_type.empty() && iequals(name, "Content-Type")))
      continue;
    if (receiver && receiver->is_third_party() && !is_set_by_route(header, exchange, *receiver))
      continue;
    const bool is_type = iequals(name, "Content-Type");
    const bool is_id = iequals(name, kEventId) || iequals(name, kIdempotencyKey) ||
                       iequals(name, semantics.id_header);
    (is_id || is_type ? labels : parts)
        .set(is_type ? kContentType : "header " + name, digest(header.second.to_text()));
  }
  for (const Described::Option& option : endpoint.options) {
    const Result<Value> value = option.expression
                                    ? option.expression->evaluate(exchange, scope.eval())
                                    : Value(option.text);
    (option.is_id ? labels : parts)
        .set("option " + option.name, digest(value ? value->to_text() : value.error().what));
  }
  if (!semantics.key && (semantics.inherited_key || !semantics.key_header.empty()))
    parts.set("key", digest(semantics.inherited_key ? semantics.inherited_key(exchange).to_text()
                                                    : own_key(exchange)));
  parts.set(kContentType, content_type);
  // Such a target tells a map or a list from its text.
  if (const auto* const form = interface_of<KeptForm>(real)) {
    Message kept = exchange.message;
    form->prepare_to_keep(kept);
    parts.set("form of the body",
              kept.body.to_text() == exchange.message.body.to_text() ? "text" : "other");
  }
  Object out;
  out.set("parts", std::move(parts));
  out.set("labels", std::move(labels));
  out.set("answers", interface_of<RemoteCall>(real) != nullptr);
  return out;
}

}  // namespace drom::prove
