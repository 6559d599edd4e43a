// The names that follow from a place alone.
#include "spi/call_place.hpp"

#include "generated/header_names.hpp"
#include "spi/load/call_sites.hpp"

namespace drom {

namespace {

std::string suffix_of(const Exchange& exchange, std::string_view name,
                      CarriedId CallOrigin::* which) {
  const CallPlacePtr place = call_place(exchange);
  if (!place) return {};
  const CarriedId& id = (*place->origin).*which;
  const Headers::Entry* const header = sent_header(exchange.message.headers, name);
  if (!header || header->second.to_text() != id.header) return {};
  return (id.value() == id.header ? "" : "/" + call_digest(id.value())) + part_suffix(exchange);
}

}  // namespace

std::string event_id_suffix(const Exchange& exchange) {
  return suffix_of(exchange, kEventId, &CallOrigin::event);
}

std::string stored_id_suffix(const Exchange& exchange) {
  return suffix_of(exchange, kStoredEventId, &CallOrigin::id);
}

std::string part_suffix(const Exchange& exchange) {
  const CallPlacePtr place = call_place(exchange);
  return place && place->later_part ? "/" + std::to_string(place->parts_path) : "";
}

std::string saga_key(const Exchange& exchange) {
  const CallPlacePtr place = call_place(exchange);
  return place ? place->origin->saga_key + place->parts : std::string();
}

void GroupId::add(const Exchange& member) {
  const CallPlacePtr place = call_place(member);
  if (!place) return;
  const CallOrigin& origin = *place->origin;
  const std::string& id = origin.saga_key.empty() ? origin.id.value() : origin.saga_key;
  // Sums, because members can arrive in another order after a restart.
  high_ += call_hash(place->path, id);
  low_ += call_hash(~place->path, id);
}

void GroupId::name(Exchange& group) const {
  if (high_ != 0) begin_calls_as(group, call_digest(std::to_string(high_), std::to_string(low_)));
}

}  // namespace drom
