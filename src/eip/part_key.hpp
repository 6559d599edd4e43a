// Gives each part of a split, and each round of a loop, an idempotency key of its own. A service
// would take calls with one key for repetitions of the first. Event loop thread only.
#pragma once

#include "spi/remote_call.hpp"

namespace drom {

// Replaces the key of the exchange, in the attachment and in the property that shows it to routes.
inline void replace_call_key(Exchange& exchange, const std::string& key) {
  detach<CallKey>(exchange);
  attach(exchange, std::make_shared<CallKey>(CallKey{key}));
  if (Value* const shown = exchange.properties.find("SagaKey")) *shown = key;
}

inline void set_part_key(Exchange& part, const CallKey& whole, int64_t index) {
  replace_call_key(part, whole.value + "/" + std::to_string(index));
}

}  // namespace drom
