#include "engine/run/call_origins.hpp"

#include <algorithm>

#include "generated/header_names.hpp"
#include "spi/attachments/event_body.hpp"
#include "spi/call_id.hpp"
#include "spi/deliveries.hpp"
#include "spi/sent_type.hpp"
#include "spi/step_ids.hpp"

namespace drom {

std::unique_ptr<CallOrigins> CallOrigins::of_route(const std::string& id, const std::string& uri,
                                                   bool pipelines, BuildContext& context) {
  const CallSites::Receivers receivers = CallSites::of(context).of_route(id);
  const ComponentInfo* const component = context.registry().component_of(uri);
  const bool has_ids = component && !component->message_id_headers.empty();
  // A message that comes again must write the same event.
  const RouteGraph::Route& route = RouteGraph::of(context).routes().at(id);
  const bool repeats = has_ids || (route.keeps_messages && !reads_store(route));
  const bool step_ids =
      StepIdUsers::reached_from(id, context) || (repeats && receivers.written_outbox);
  if (!receivers.any && !step_ids) return nullptr;
  auto out = std::make_unique<CallOrigins>();
  out->message_ids_ = receivers.message_ids || step_ids;
  out->third_party_ = receivers.third_party;
  out->keeps_body_ = receivers.outbox;
  if (pipelines && !step_ids && !route.is_inline && route.calls.end == route.calls.begin + 1) {
    OnlySend& send = OnlySend::of(context, id);
    send.takes_message_ids = receivers.message_ids || receivers.third_party || receivers.outbox;
    out->only_send_ = &send;
  }
  // Two routes that read one message make different calls.
  out->reader_ = id + '\n' + uri;
  out->names_.push_back({std::string(kEventId)});
  if (has_ids) out->names_.insert(out->names_.begin(), component->message_id_headers);
  return out;
}

void CallOrigins::begin(Exchange& exchange, const EvalEnv& env) const {
  if (call_place(exchange)) return;
  // The only call of a message keeps the ids that its headers have.
  if (only_send_ && !only_send_->takes_message_ids &&
      !sent_header(exchange.message.headers, kStoredEvent))
    return note_received_type(exchange);
  const bool named = !message_ids_ || exchange.message.headers.find(kStoredEventId);
  begin_calls(exchange, env, named ? std::string() : source_id(exchange.message));
  note_received_type(exchange);
  // A message from a durable queue has the headers of its event, and any body.
  const Headers& headers = exchange.message.headers;
  if (keeps_body_ && headers.find(kStoredEventId) && !headers.find("CamelDeliveryId"))
    attach_lasting(exchange, typeid(EventBody),
                   std::make_shared<EventBody>(EventBody{exchange.message.body}));
  if (third_party_) watch_headers(exchange);
}

// The body counts too, because senders reuse ids, and so does a topic that was created again.
std::string CallOrigins::source_id(const Message& message) const {
  constexpr size_t kIdsBytes = 100;
  for (const std::vector<std::string>& names : names_) {
    std::string text;
    text.reserve(reader_.size() + kIdsBytes);
    text = reader_;
    const auto add = [&](const std::string& name) {
      const auto header = std::ranges::find_if(message.headers, [&](const Headers::Entry& entry) {
        // No sender can supply a header of the engine, whatever origin its source gives it.
        const bool own = entry.origin == HeaderOrigin::route ||
                         (entry.origin == HeaderOrigin::answer && is_engine_header(name));
        return own && iequals(entry.first, name);
      });
      if (header == message.headers.end()) return false;
      const std::string id = header->second.to_text();
      text.append("\n").append(id);
      return !id.empty();
    };
    if (!std::ranges::all_of(names, add)) continue;
    const Value& body = message.body;
    if (body.is_text() || body.is_bytes()) return call_digest(text, body.raw());
    return call_digest(text, body.to_text());
  }
  return {};
}

}  // namespace drom
