// The type of an event that a C++ program has sent. It holds while no step has changed the body.
#pragma once

#include "drom/model/exchange.hpp"

namespace drom {

inline constexpr std::string_view kSentEvent =
    "DromSentEvent";  // a property: the type and the body

inline void mark_sent_event(Exchange& exchange, const std::string& type) {
  exchange.properties.set(kSentEvent, List{type, exchange.message.body});
}

inline const Value* type_of_sent_event(const Exchange& exchange) {
  const Value* const sent = exchange.properties.find(kSentEvent);
  const List* const both = sent ? sent->as_list() : nullptr;
  return both && both->size() == 2 && both->back() == exchange.message.body ? &both->front()
                                                                            : nullptr;
}

}  // namespace drom
