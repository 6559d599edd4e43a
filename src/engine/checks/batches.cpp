// Finds the blocks with `batch` that no plan gives more than one message.
#include <algorithm>

#include "engine/checks/checks.hpp"
#include "expr/guess.hpp"

namespace drom {
namespace {

// NOLINTNEXTLINE(misc-no-recursion): as deep as the steps are nested
bool has_split(const StepFacts& step) {
  return step.traits.role == StepRole::splits ||
         std::ranges::any_of(step.children, [](const auto& child) { return has_split(*child); });
}

}  // namespace

void check_batches(std::span<const BuiltRoute> routes, BuildContext& context, Diagnostics& out) {
  const RouteGraph& graph = RouteGraph::of(context);
  const PlanInputs inputs{graph, Declarations::of(context), FastPaths::of(context), {}};
  const auto has_block = [](const auto& route) { return route.second.downstream.shares_unit; };
  if (!inputs.fast.on || std::ranges::none_of(graph.routes(), has_block)) return;
  std::set<const StepFacts*> done;
  std::vector<std::pair<ReachedBlock, Obstacle>> blocked;
  const auto add = [&](const BatchPlan& plan, const Obstacle& obstacle, bool nested) {
    if (!obstacle) done.insert(plan.block);
    for (const ReachedBlock& one : blocks_under(plan.steps, inputs))
      blocked.emplace_back(ReachedBlock{one.block, one.nested || nested}, obstacle);
  };
  for (const BuiltRoute& route : routes) {
    // An inline source without callers can be the stand-in of a test.
    if (route.inline_consumer &&
        !graph.calls_to(graph.routes().at(route.runner->id()).source).empty())
      continue;
    add(route.runner->facts().batches, route.runner->facts().batches.obstacle, false);
  }
  for (const std::weak_ptr<PartPlan>& known : inputs.declarations.splits)
    if (const std::shared_ptr<PartPlan> split = known.lock())
      add(split->batches, split->batches.obstacle, false);
  for (const BuiltRoute& route : routes)
    if (route.inline_consumer)
      add(route.runner->facts().batches,
          {"this route is called for one message at a time",
           "move the block into the calling route"},
          true);
  for (const auto& [one, obstacle] : blocked) {
    // The parts of a split share round trips wherever its block stands.
    if (!done.insert(one.block).second || (one.nested && has_split(*one.block))) continue;
    out.warning(code_of({Guess::no_effect, "batch", Certainty::uncertain}), one.block->block.where,
                "`batch` has no effect: " + obstacle.cause, obstacle.cure);
  }
}

}  // namespace drom
