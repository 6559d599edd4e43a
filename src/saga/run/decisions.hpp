// Evaluates what the machine leaves to its driver: conditions, lists, deadlines, reasons and the
// result. The decisions are committed with the step before them. Event loop thread only.
#pragma once

#include "saga/plan/plan.hpp"
#include "saga/run/messages.hpp"
#include "saga/run/node.hpp"

namespace drom::saga {

inline constexpr size_t kItemsMax = 10'000;     // of one split
inline constexpr size_t kEntriesMax = 100'000;  // of a saga with splits

// Decides until nothing is pending, or loops have made many rounds without a call or wait. An expression that fails is a failure of its step.
Result<void> decide_pending(Node& node, Record& record, Messages& messages);

// Turns a new saga back before its first action if one of these deadlines cannot be read.
Result<void> check_deadlines(Node& node, Record& record, Messages& messages,
                             std::span<const EarlyDeadline> deadlines);

}  // namespace drom::saga
