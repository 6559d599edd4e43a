#include "engine/run/route_plan.hpp"

#include <algorithm>

namespace drom {
namespace {

using Mode = RoutePlan::Mode;

constexpr size_t kPollsInWindow = 4;

// In a batch, a message must not wait for another that its source would have let it pass. A block
// with `batch` has asked for that.
Obstacle obstacle_to_batches(const RouteFacts& route, const ConsumerTraits& source) {
  const BatchPlan& batches = route.batches;
  if (!batches.shares() || batches.block || source.in_flight_max == 1) return batches.obstacle;
  if (batches.looks_up) return {.cause = "one message would wait for the query of another"};
  if (!source.keyed && (route.waits_for_scripts || route.handlers_wait))
    return {.cause = "one message would wait for the script or the error handler of another"};
  return {};
}

void size_batches(const RouteFacts& route, const ConsumerTraits& source, RoutePlan& plan) {
  const StepFacts* const block = route.batches.block;
  const size_t wanted = block ? block->block.size : 1;
  // A source without any of these has asked for one message after the other.
  if (source.keyed || source.overtakes || source.poll_max > 1) {
    const size_t most = std::max({source.window, source.together_max, source.block_max});
    plan.poll_max = std::max(source.poll_max, std::min(wanted, most));
  }
  if (plan.poll_max == 1 && !block && route.batches.effect < route.batches.steps.size())
    plan.obstacle = {.cause = "its source gives one message at a time"};
  if (plan.poll_max >= wanted) return;
  plan.obstacle = {"its source holds " + std::to_string(plan.poll_max) + " at a time"};
}

std::string line_of(const Obstacle& obstacle, std::string_view indent) {
  if (!obstacle) return {};
  return std::string(indent) + "not faster because " + obstacle.cause + "\n" +
         (obstacle.cure.empty() ? "" : std::string(indent) + "hint: " + obstacle.cure + "\n");
}

std::string sharing_of(const BatchPlan& plan, size_t most, std::string_view what) {
  if (plan.block) most = std::min(most, plan.block->block.size);
  if (most == 1) return "one after another";
  const std::string count = "up to " + std::to_string(most) + " " + std::string(what);
  if (plan.block) return count + " share the transaction at " + plan.block->where.text();
  if (plan.effect == plan.steps.size()) return count + " pass each step together";
  if (plan.stores > 0)
    return count + " share a commit from the step at " + plan.steps[plan.effect].where.text() +
           " on";
  return count + " share the step at " + plan.steps[plan.effect].where.text();
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the steps are nested
void explain_splits(const StepFacts& step, std::string& out) {
  if (const std::shared_ptr<const PartPlan> split = step.parts.lock()) {
    out += "  split at " + step.where.text() + ": ";
    if (split->nested && split->trip_max > 1)
      out += "up to " + std::to_string(split->trip_max) + " parts share a round trip\n";
    else if (split->batches.block)
      out += sharing_of(split->batches, SIZE_MAX, "parts") + "\n";
    else
      out += "each part runs by itself\n" +
             line_of(split->nested ? Obstacle() : split->batches.obstacle, "    ");
  }
  for (const auto& child : step.children) explain_splits(*child, out);
}

std::string splits_of(const RouteFacts& route) {
  std::string out;
  for (const Step& step : route.batches.steps)
    if (step.facts) explain_splits(*step.facts, out);
  return out;
}

}  // namespace

RoutePlan plan_route(const RouteFacts& route, const ConsumerTraits& source, bool limit_written) {
  RoutePlan plan{.in_flight_max = source.in_flight_max,
                 .poll_max = source.poll_max,
                 .obstacle = obstacle_to_batches(route, source)};
  const size_t window = std::max(source.in_flight_max, source.window);
  plan.can_share_source_transaction = route.batches.shares() && route.pipelines && !source.internal;
  if (!plan.obstacle) {
    plan.mode = Mode::together;
    size_batches(route, source, plan);
  } else if (route.fast && route.pipelines && window > 1 && !route.batches.shares()) {
    plan.mode = Mode::pipelined;
    plan.obstacle = {};
    plan.in_flight_max = window;
    // Keep part of the window free for messages that arrive while the first ones wait.
    plan.poll_max = std::clamp<size_t>(window / kPollsInWindow, 1, kTogetherMax);
    plan.overlaps_keys = route.keeps_send_order && !route.waits_for_scripts && !route.handlers_wait;
    plan.keeps_line = source.in_flight_max == 1 && route.handlers_wait;
  } else if (route.wants_batches && route.takes_batches) {
    plan.in_flight_max = 1;  // such a block can rely on running one batch at a time
  } else if (source.in_flight_max > 1) {
    plan.mode = Mode::concurrent;
  }
  // A faster mode would keep their order, so this one does too.
  plan.keyless_in_turn =
      source.orders_keyless && !limit_written && plan.mode == Mode::concurrent &&
      (route.takes_batches || route.stays_in_database || (route.pipelines && !route.fast));
  plan.can_isolate_destinations = source.overtakes && route.chooses_destinations &&
                                  (plan.mode != Mode::pipelined || route.computes_target);
  return plan;
}

std::string explain(const RoutePlan& plan, const RouteFacts& route, const ConsumerTraits& source) {
  const std::string most = "up to " + std::to_string(plan.in_flight_max) + " messages ";
  const std::string keys = source.keyed ? "; those of one key run in turn" : "";
  std::string out = "one after another";
  if (plan.mode == Mode::together) out = sharing_of(route.batches, plan.poll_max, "messages");
  if (plan.mode == Mode::together && source.keyed && route.batches.distinct_keys)
    out += ", but never two of one key";
  if (plan.mode == Mode::pipelined)
    out = most + "wait for the send at " + route.batches.steps.back().where.text() + " at once";
  if (plan.mode == Mode::concurrent)
    out = most + "run at once" + keys + (plan.keyless_in_turn ? ", as do those without a key" : "");
  return out + "\n" + line_of(plan.obstacle, "  ") + splits_of(route);
}

std::string explain_called(const RouteFacts& route) {
  return "runs inside its caller\n" + splits_of(route);
}

}  // namespace drom
