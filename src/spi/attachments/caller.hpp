// Whether the sender of a message gets the route's result. A step can make a one-way message InOut,
// but its source still acknowledges without reading the reply. Event loop thread only.
#pragma once

#include <utility>

#include "model/attachment.hpp"

namespace drom {

struct OneWay {};  // a lasting attachment

inline bool has_caller(const Exchange& exchange) {
  return exchange.pattern == ExchangePattern::in_out && !attached<OneWay>(exchange);
}

// For a copy that goes on after its caller was answered, such as a group.
inline void leave_caller(Exchange& exchange) {
  if (has_caller(exchange)) attach_lasting(exchange, typeid(OneWay), std::make_shared<OneWay>());
}

// For whatever changes the pattern after the source has set it.
inline void set_pattern(Exchange& exchange, ExchangePattern pattern) {
  if (std::exchange(exchange.pattern, pattern) == ExchangePattern::in_only) leave_caller(exchange);
}

}  // namespace drom
