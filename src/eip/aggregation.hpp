// The aggregation strategies that every engine has, by Camel's names, and the lookup of those that
// users register. An error of a part is never lost: the built-in strategies carry the latest one
// over to the merged exchange.
#pragma once

#include <memory>

#include "drom/spi/aggregation_strategy.hpp"
#include "drom/spi/build_context.hpp"

namespace drom {

struct MergeRule {
  std::shared_ptr<const AggregationStrategy> strategy;
  // The merged exchange only carries errors; the original message stays.
  bool keeps_original = false;
};

// The last reply wins.
MergeRule use_latest();
// Nothing is kept but the latest error.
MergeRule use_original();

// Resolves the option `aggregationStrategy` to a registered bean, or to a built-in by class name
// ("#class:..." or the simple name). Returns `fallback` if the option is unset. A result without a
// strategy means that an error was reported.
MergeRule merge_rule(const Config& config, MergeRule fallback, BuildContext& context);

// Calls the strategy and converts an exception to an error.
Result<Exchange> merge(const AggregationStrategy& strategy, std::optional<Exchange> merged,
                       Exchange part);

}  // namespace drom
