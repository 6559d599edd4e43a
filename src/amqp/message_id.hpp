// The default id of a message to send. Event loop thread only.
#pragma once

#include "drom/model/exchange.hpp"
#include "drom/rt/random.hpp"

namespace drom::amqp {

// The id of the event, so that duplicates can be detected. A part of an event and a group of events
// get a random one: two of them with different content would count as duplicates.
inline std::string message_id_for(const Exchange& exchange, const Value* event, Rng& rng) {
  if (!event || event->is_null()) return rng.uuid();
  for (const char* const mark : {"CamelSplitIndex", "CamelLoopIndex", "CamelAggregatedSize"})
    if (exchange.properties.find(mark)) return rng.uuid();
  return event->to_text();
}

}  // namespace drom::amqp
