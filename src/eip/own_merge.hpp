// The clause `merge`: a strategy from expressions over the old and the new message, or from a C++
// function of the fluent DSL. It keeps no state beside the merged exchange, so a durable group can be
// merged again from its members. Event loop thread.
#pragma once

#include "drom/spi/merge_function.hpp"
#include "eip/aggregation.hpp"

namespace drom {

enum class MergeOf : uint8_t {
  parts,     // of a split or a group
  branches,  // can leave out those that fail
  reply,     // the old message is the one that was enriched
};

// Carries a C++ function through the option `body`. It is never evaluated.
struct NativeMerge final : Expression {
  explicit NativeMerge(Merge merge) : function(std::move(merge)) {}
  Result<Value> evaluate(const Exchange&, const EvalScope&) const override { return Value(); }
  Merge function;
};

void add_merge_clause(ConfigSpec& spec, MergeOf what);
// Null if the step has none.
const StepSpec* merge_clause(const StepSpec& step);
// Replaces `rule` if the step has the clause. False after a problem was reported.
bool use_own_merge(MergeRule& rule, const StepSpec& step, const Config& config, MergeOf what,
                   BuildContext& context);

}  // namespace drom
