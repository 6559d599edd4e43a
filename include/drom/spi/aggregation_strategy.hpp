// Merges the results of several branches (split, multicast ...) into one message. A strategy is a
// bean: bind it with `registry.bind<AggregationStrategy>("name", ...)` and refer to it with
// `aggregationStrategy: "#name"`. Called on the event loop thread, one call at a time per message,
// in part order regardless of completion order.
#pragma once

#include <functional>
#include <optional>

#include "drom/model/exchange.hpp"

namespace drom {

struct AggregationStrategy {
  // `merged` is empty for the first part. A failed part has its error set; return an exchange
  // without the error to ignore it. Returning a failed exchange or throwing fails the whole step.
  cpp_detail::Callback<Exchange(std::optional<Exchange> merged, Exchange part)> merge;
};

}  // namespace drom
