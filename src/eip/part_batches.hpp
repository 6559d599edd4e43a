// Lets the parts of a split share round trips: inside a transaction those of its statements, and
// outside of one the commit of a `transacted` block with `batch`. Event loop thread only.
#pragma once

#include <span>

#include "eip/gathering.hpp"
#include "sql/batch_block.hpp"

namespace drom {

struct PartBatches {
  // `first_call` is RouteGraph::next_call() from before the steps were built.
  static PartBatches of(Pipeline& steps, std::span<const StepSpec> specs, const GatherRules& rules,
                        size_t first_call, BuildContext& context);

  // Runs the parts through the steps from `together` on. If it returns a suspect, their transaction
  // has rolled back and they are unchanged. In the caller's transaction, only the first part that has
  // failed counts.
  async<std::optional<size_t>> run(Batch& parts, Scope& scope) const;

  size_t size = 1;          // 1: the parts run one by one
  bool in_unit = false;     // whether this applies inside a transaction, or outside of one
  std::span<Step> alone{};  // plain steps, which each part takes by itself first
  std::span<Step> together{};
};

}  // namespace drom
