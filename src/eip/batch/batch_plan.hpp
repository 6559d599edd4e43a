// How several messages can pass the steps of a route or a split at once, with the result of one after
// another (docs/guide/execution.md). It follows from the facts of the steps alone. Pure.
#pragma once

#include <span>

#include "eip/batch/step_facts.hpp"
#include "spi/load/fast_paths.hpp"

namespace drom {

// What keeps some steps from running faster.
struct Obstacle {
  std::string cause = {};  // it names the line; empty: nothing
  std::string cure = {};

  explicit operator bool() const { return !cause.empty(); }
};

struct BatchPlan {
  bool shares() const { return !obstacle; }
  std::span<Step> ahead() const { return steps.first(attempt_begin); }
  std::span<Step> attempted() const { return steps.first(attempt_end).subspan(attempt_begin); }
  std::span<Step> behind() const { return steps.subspan(attempt_end); }

  // The steps fall into three parts, of which each can be empty:
  // - `ahead` has no effect, so all messages pass it first, and its failures wait for their turn.
  // - `attempted` runs for copies. They commit together if all reach its end, and else leave nothing.
  // - `behind` runs for the messages themselves: an effect that no transaction can take back.
  std::span<Step> steps = {};
  size_t attempt_begin = 0, attempt_end = 0;
  size_t effect = 0;  // the first step that has one; the number of steps if none has
  Obstacle obstacle = {.cause = "its steps are not planned"};  // the messages then run one by one

  const StepFacts* block = nullptr;  // the one whose transaction is shared
  bool block_alone = false;          // it is all of `attempted`
  size_t stores = 0;           // sends to the engine's tables that share a commit without a block
  bool queues_stores = false;  // they also share their round trips
  bool only_sql = true;        // outside of the block, `attempted` waits for nothing else
  bool distinct_keys = false;  // a step can fail when an effect stands
  bool looks_up = false;       // each message has a round trip of its own
  bool several_functions = false;  // in `ahead`; one can leave something for the next
};

struct PlanInputs {
  const RouteGraph& graph;
  const Declarations& declarations;
  FastPaths fast;
  std::string_view route;
};

BatchPlan plan_batches(std::span<Step> steps, const PlanInputs& inputs);

// A source marks the messages of a batch only at its end, so no statement of the route may see the marks.
Obstacle obstacle_of_marks(const RouteGraph& graph, std::string_view route);

// The blocks with `batch` that these steps lead to, but for those inside a split.
struct ReachedBlock {
  const StepFacts* block;
  bool nested;  // in a called route, or in a step that is more than a group
};
std::vector<ReachedBlock> blocks_under(std::span<const Step> steps, const PlanInputs& inputs);

// The plan of a split outside of a transaction. It needs all routes, so the planner fills it in last.
struct PartPlan {
  Pipeline* steps = nullptr;
  std::string route = {};
  Obstacle of_split = {};  // by its own options or position
  bool nested = false;     // in a transaction
  size_t trip_max = 1;     // how many of its parts share a round trip there
  BatchPlan batches = {};
};
void plan_splits(BuildContext& context);

}  // namespace drom
