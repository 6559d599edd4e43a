// A batch passes one step after the other, so its second message takes the first step before its first
// message takes the second. A trigger, a foreign key or lastval() can make that change the result. Inside a
// block with `batch`, this gives such steps one message at a time, unless the catalog shows that nothing links their tables. Event loop thread only.
#pragma once

#include <span>

#include "drom/spi/build_context.hpp"

namespace drom {

struct Turns {
  bool distinct_keys =
      false;            // messages of different keys take a turn together; else each has its own
  bool queues = false;  // no step needs the outcome of a statement, so they still share round trips
};
// For a batch that shares a transaction. It ends at the first failure, and stops the rest.
async<> run_in_turns(std::span<Step> steps, Turns turns, Batch& batch, Scope& scope);

// `starts` has RouteGraph::next_call() from before each of the steps, which were just built.
std::unique_ptr<Pipeline> keeping_statement_order(std::unique_ptr<Pipeline> steps,
                                                  std::span<const StepSpec> specs,
                                                  std::span<const size_t> starts,
                                                  BuildContext& context);

}  // namespace drom
