// What a ProducerLink does with a message that the broker returns as unroutable.
#include "connectors/rabbitmq/producer_link.hpp"

namespace drom::rabbitmq {

// A return precedes its confirm and can have extra headers, so pick the pending message that
// differs least. Identical messages are interchangeable.
ProducerLink::Pending* ProducerLink::find_returned(const Incoming& message) {
  const Headers properties = from_properties(*message.properties);
  Pending* found = nullptr;
  size_t least = SIZE_MAX;
  for (Pending& pending : pending_) {
    if (pending.ended || pending.unrouted != Unrouted::no) continue;
    const size_t differences =
        count_differences(*pending.send.message, message.routing_key, properties, message.body);
    if (differences >= least) continue;
    found = &pending;
    least = differences;
    if (least == 0) break;
  }
  return found;
}

void ProducerLink::take_returned(const Incoming& message) {
  Pending* const found = find_returned(message);
  if (!found) return;
  if (found->parked) {
    found->unrouted = Unrouted::waits;
    found->returned = Error(
        ErrorKind::transient,
        options_.uri + ": the queue '" + options_.park_queue + "' for unroutable messages is gone",
        "it is declared again");
    const Result<void> declared = connection_->declare_lasting_queue(options_.park_queue);
    if (!declared) lose(declared.error());
    return;
  }
  // An unroutable request can never get a reply.
  const bool fails = found->send.request || options_.unroutable == Unroutable::fail;
  bool by_key = true;
  if (fails || found->send.message->headers.find("x-delay")) {
    const Result<std::string> type = exchange_type();
    if (!type) return lose(type.error());
    if (is_delayed(*found->send.message, *type)) return;
    if (fails) found->returned = no_queue(options_, *type, message);
    by_key = *type != "headers";
  }
  // Where unroutable messages are expected, only a key that had a queue hints at an outage.
  const std::string& key = message.routing_key;
  const bool is_final = fails && found->returned->kind == ErrorKind::rejected;
  const bool had_queue = by_key && routed_.may_recover(key, clock_.steady());
  if (!found->send.request &&
      (is_final || had_queue || (nodes_.misses_one() && routed_.contains(key)))) {
    const std::string node = nodes_.absent();
    if (!node.empty() || (is_final && had_queue))
      found->returned = queue_is_away(options_, key, node);
  }
  if (found->returned)
    found->unrouted =
        found->returned->kind == ErrorKind::rejected ? Unrouted::failed : Unrouted::waits;
  else
    found->unrouted =
        options_.unroutable == Unroutable::park ? Unrouted::parked : Unrouted::dropped;
}

Result<std::string> ProducerLink::exchange_type() {
  if (!options_.exchange_type.empty()) return options_.exchange_type;
  if (options_.topology.exchange.empty()) return std::string("direct");
  // The exchange might have been recreated.
  if (!exchange_type_ || clock_.steady() - type_asked_at_ > kKnownFor) {
    type_asked_at_ = clock_.steady();
    Result<std::string> asked = connection_->exchange_type(options_.topology.exchange);
    if (!asked) return asked;
    exchange_type_ = std::move(*asked);
  }
  return *exchange_type_;
}

}  // namespace drom::rabbitmq
