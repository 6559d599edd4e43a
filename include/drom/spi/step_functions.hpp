// C++ functions that options of steps name. Bind one as a bean:
// `registry.bind("byPrice", std::make_shared<Comparator>(Comparator{function}))`. They are called on
// the event loop thread and must not wait. An exception or a returned error fails the exchange.
#pragma once

#include <functional>

#include "drom/model/exchange.hpp"

namespace drom {

// For `sort: {comparator: NAME}`.
struct Comparator {
  cpp_detail::Callback<bool(const Value& a, const Value& b)> less;  // a strict weak order
};

// For `loadBalance: {customLoadBalancer: NAME}`.
struct LoadBalancer {
  cpp_detail::Callback<size_t(const Exchange& exchange, size_t targets)> choose;  // below `targets`
};

}  // namespace drom
