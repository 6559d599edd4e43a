// C++ functions that options of steps name. Bind one as a bean:
// `registry.bind("byPrice", std::make_shared<Comparator>(Comparator{function}))`. They are called on
// the event loop thread and must not wait. An exception fails the exchange.
#pragma once

#include <functional>

#include "drom/model/exchange.hpp"

namespace drom {

// For `sort: {comparator: NAME}`.
struct Comparator {
  std::function<bool(const Value& a, const Value& b)> less;  // a strict weak order
};

// For `loadBalance: {customLoadBalancer: NAME}`.
struct LoadBalancer {
  std::function<size_t(const Exchange& exchange, size_t targets)> choose;  // below `targets`
};

}  // namespace drom
