#include "engine/run/batch_advice.hpp"

#include <algorithm>

#include "eip/batch/batch_plan.hpp"
#include "observe/timed_producer.hpp"
#include "spi/step_support.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

constexpr double kQuickSendSeconds = 0.025;

bool stays_in_memory(const StepSpec& step, const Registry& registry) {
  const StepTraits traits = traits_of(step, registry);
  return (traits.pure || traits.never_waits) && !traits.only_sends && step.steps.empty() &&
         std::ranges::all_of(step.clauses, [](const StepSpec& one) { return one.steps.empty(); });
}

// As far as the kinds of the steps tell. Their targets are judged by the route's calls.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the steps are nested
bool fit_into_batch(std::span<const StepSpec> steps, bool in_unit, const Registry& registry) {
  for (const StepSpec& step : steps) {
    const StepTraits traits = traits_of(step, registry);
    const bool inbox = in_unit && traits.marks_duplicates && step.find(traits.store_option) &&
                       !step.find("eager") && !step.find("skipDuplicate");
    const bool fits = traits.pure || traits.only_sends || inbox ||
                      stays_in_memory(step, registry) ||
                      (traits.role == StepRole::splits && !step.find("onPrepare"));
    if (!fits || !fit_into_batch(step.steps, in_unit, registry)) return false;
    for (const StepSpec& clause : step.clauses)
      if (!fit_into_batch(clause.steps, in_unit, registry)) return false;
  }
  return true;
}

// One data source, and then sends that can wait for its commit.
bool fit_into_transaction(std::span<const RouteGraph::Call> calls) {
  std::string data_source;
  bool has_sent = false;
  for (const RouteGraph::Call& call : calls) {
    if (!call.producer || !call.joins) return false;
    const std::string own = call.producer->data_source();
    has_sent |= own.empty();
    if (own.empty() && call.deferred.empty()) return false;
    if (own.empty()) continue;
    const auto* const user = interface_of<sql::UsesTables>(*call.producer);
    if (user && (user->table_use().leaves_state || user->table_use().can_commit)) return false;
    if (data_source.empty()) data_source = own;
    if (own != data_source || !call.producer->takes_batches() || (has_sent && !call.in_unit))
      return false;
  }
  return !calls.empty();
}

}  // namespace

std::shared_ptr<BatchAdvice> BatchAdvice::of(std::span<const StepSpec> steps,
                                             const ConsumerTraits& source, BuildContext& context) {
  const Registry& registry = context.registry();
  const RouteGraph::Route& route = RouteGraph::current(context);
  const auto calls = RouteGraph::of(context).calls().subspan(route.body);
  const auto in_memory = [&](const StepSpec& one) { return stays_in_memory(one, registry); };
  const auto skip_plain = [&](std::span<const StepSpec> all) {
    return std::span(std::ranges::find_if_not(all, in_memory), all.end());
  };
  steps = skip_plain(steps);
  if (steps.empty() || !fit_into_transaction(calls)) return nullptr;
  if (Declarations::of(context).writes_shared ||
      obstacle_of_marks(RouteGraph::of(context), route.id))
    return nullptr;
  auto out = std::make_shared<BatchAdvice>();
  // The messages of a broker are many and small, so batches of their parts would gain little.
  const bool splits = traits_of(steps[0], registry).role == StepRole::splits;
  out->for_parts_ = splits && source.window == 1;
  if (out->for_parts_ && (steps[0].find("parallelProcessing") || steps[0].find("onPrepare")))
    return nullptr;
  if (out->for_parts_) steps = skip_plain(steps[0].steps);
  if (steps.empty() || (!out->for_parts_ && source.poll_max == 1 && source.together_max == 1))
    return nullptr;
  const StepSpec& first = steps[0];
  const bool is_block = traits_of(first, registry).opens_unit;
  if (is_block) {
    steps = steps.subspan(1);
    if (first.find("batch") || first.find("ref") || (first.has_steps && !skip_plain(steps).empty()))
      return nullptr;
    if (first.has_steps) steps = first.steps;
  }
  if (!fit_into_batch(steps, is_block, registry)) return nullptr;
  out->limit_ = {
      .subject = "route " + route.id,
      .option = "batch",
      .size = 1,
      .advice =
          std::string("each ") + (out->for_parts_ ? "part" : "message") +
          " has round trips of its own. To share them" +
          (splits && !out->for_parts_ ? ", with all parts of a message committed or none" : "") +
          ", write this " + (is_block ? "into the block" : "before the step") + " at " +
          first.where.text() + ":",
      .lines = is_block ? "batch: 500" : "- transacted: { batch: 500 }"};
  for (const RouteGraph::Call& call : calls)
    if (const Durations* const took = call.producer->traits().durations)
      out->sends_.push_back(took);
  return out;
}

bool BatchAdvice::add_if_reached(bool backlog, std::vector<ReachedLimit>& out) {
  uint64_t count = 0;
  double seconds = 0;
  for (const Durations* const one : sends_) {
    for (const uint64_t bucket : one->counts()) count += bucket;
    seconds += one->seconds();
  }
  const bool moves = std::exchange(count_, count) != count;
  const bool reached =
      moves && (backlog || for_parts_) && seconds < kQuickSendSeconds * static_cast<double>(count);
  if (reached) out.push_back(limit_);
  return reached;
}

}  // namespace drom
