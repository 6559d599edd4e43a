// A merge function in the fluent DSL, for split, multicast, recipient_list, aggregate and enrich. It
// runs on the event loop thread, in the order of the parts, and must not wait. To fail, it throws or returns a Result.
// It must have no side effects: `aggregate` can call it again for the same message.
#pragma once

#include <type_traits>
#include <utility>

#include "drom/expr/expression.hpp"
#include "drom/spi/aggregation_strategy.hpp"

namespace drom {

template <class F, class Returned, class... Arguments>
concept CallableAs = std::is_same_v<cpp_detail::CheckedResult<F, Arguments...>, Returned>;

namespace cpp_detail {
template <class F>
concept MergesBodies = std::is_convertible_v<CheckedResult<F, Value, const Exchange&>, Value>;
}  // namespace cpp_detail

// NOLINTBEGIN(google-explicit-constructor)
// Exactly one member is set. The first two forms get no failed part: that fails the step.
struct Merge {
  // Changes `merged`, which begins as the first part.
  template <CallableAs<void, Exchange&, Exchange&> F>
  Merge(F function) : in_place(std::move(function)) {}
  // Returns the new body. `old` is the last result; for the first part it is null.
  template <class F>
    requires(!CallableAs<F, void, Exchange&, Exchange&> && cpp_detail::MergesBodies<F>)
  Merge(F function) : body(std::move(function)) {}
  // As an AggregationStrategy, which gets failed parts too.
  template <class F>
    requires(!CallableAs<F, void, Exchange&, Exchange&> && !cpp_detail::MergesBodies<F> &&
             CallableAs<F, Exchange, std::optional<Exchange>, Exchange>)
  Merge(F function) : strategy{std::move(function)} {}

  cpp_detail::Callback<void(Exchange& merged, Exchange& next)> in_place;
  cpp_detail::Callback<Value(Value old, const Exchange& next)> body;
  AggregationStrategy strategy;
};
// NOLINTEND(google-explicit-constructor)

}  // namespace drom
