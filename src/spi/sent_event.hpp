// The type of an event that a C++ program has sent. It holds while the body is that event, or the one
// that a function has returned in its place.
#pragma once

#include "drom/spi/event_mapping.hpp"

namespace drom {

inline const Value* type_of_sent_event(const Exchange& exchange) {
  const Value* const sent = exchange.properties.find(cpp_detail::kSentEvent);
  const List* const both = sent ? sent->as_list() : nullptr;
  return both && both->size() == 2 && both->back() == exchange.message.body ? &both->front()
                                                                            : nullptr;
}

}  // namespace drom
