#include "eip/batch/batch_plan.hpp"

#include <algorithm>

#include "spi/capabilities.hpp"
#include "sql/table_use.hpp"

namespace drom {
namespace {

constexpr size_t kCallsDeepMax = 16;
constexpr size_t kCalledRoutesMax = 64;  // in which a warning looks for a block

// What a step is to a batch.
struct Effect {
  enum class Kind : uint8_t {
    none,       // it changes or checks the message
    function,   // plain code of the user, which must not run for a copy
    look_up,    // it reads tables that its route does not write
    enclosing,  // as `none`, but an error handler can act in its middle
    block,      // it is or encloses a transaction with `batch`
    store,      // it writes to a table of the engine
    batchwise,  // another effect, which takes a batch
    unknown,    // anything else
  };
  bool can_run_ahead() const { return kind <= Kind::look_up; }

  Kind kind = Kind::none;
  const StepFacts* step = nullptr;  // that decides the kind
  const StepFacts* block = nullptr;
  const StepFacts* extended = nullptr;  // a step that batches pass only on their way to a block
  const Producer* target = nullptr;
  bool waits = false;    // for something else than a database
  std::string why = {};  // of `unknown`, if there is more to say than that it has an effect
};
using EffectKind = Effect::Kind;

std::string step_and_line(const StepFacts* step) {
  return step ? "the `" + step->name + "` at " + step->where.text() : "a step of the source";
}

bool only_groups(const StepFacts& step) { return step.traits.pure && !step.traits.chooses; }

const sql::UsesTables* tables_of(const Producer* producer) {
  return producer ? interface_of<const sql::UsesTables>(*producer) : nullptr;
}

// Error handlers and called routes count too.
std::vector<sql::TableUse> statements_of(const RouteGraph& graph, std::string_view route) {
  std::vector<sql::TableUse> out;
  for (const auto& [id, upstream] : graph.reach(std::string(route), false)) {
    const RouteGraph::Range calls = graph.routes().at(id).calls;
    for (const RouteGraph::Call& call : graph.calls().first(calls.end).subspan(calls.begin)) {
      if (!tables_of(call.producer)) continue;
      out.push_back(tables_of(call.producer)->table_use());
      if (call.producer->only_reads()) out.back().changes = nullptr;
    }
  }
  return out;
}

// NOLINTBEGIN(misc-no-recursion): as deep as the steps are nested, times kCallsDeepMax
class EffectReader {
 public:
  explicit EffectReader(const PlanInputs& inputs) : in_(inputs) {}

  Effect of(const Step& step) {
    if (step.facts) return of(*step.facts);
    return {step.plain                      ? EffectKind::function
            : step.waiting->takes_batches() ? EffectKind::batchwise
                                            : EffectKind::unknown};
  }

  // Null unless the step calls a route at once and in no other way.
  const Declarations::Route* called_by(const StepFacts& step) const {
    const RouteGraph::Call* const call = send_of(step);
    if (!call) return nullptr;
    const auto called = in_.graph.consumers(call->source);
    if (called.size() != 1 || !called[0]->is_inline) return nullptr;
    const auto found = in_.declarations.routes.find(called[0]->id);
    return found != in_.declarations.routes.end() && found->second.steps ? &found->second : nullptr;
  }

 private:
  const RouteGraph::Call* send_of(const StepFacts& step) const {
    if (!step.traits.only_sends || step.calls.begin == step.calls.end) return nullptr;
    const RouteGraph::Call& call = in_.graph.calls()[step.calls.end - 1];
    return call.kind == RouteGraph::Call::Kind::written && call.producer ? &call : nullptr;
  }

  // A step that reads what an error handler can write must run again behind that handler.
  Effect of(const StepFacts& step) {
    Effect out = by_kind(step);
    out.waits = out.waits || (out.kind == EffectKind::none && !step.plain);
    if (!step.reads_shared || !in_.declarations.writes_shared) return out;
    if (out.kind == EffectKind::none) out.kind = EffectKind::enclosing;
    if (out.kind == EffectKind::look_up) out.kind = EffectKind::unknown;
    return out;
  }

  Effect by_kind(const StepFacts& step) {
    if (step.writes_shared) return {EffectKind::unknown, &step};
    const StepTraits& traits = step.traits;
    if (step.intercepted)
      return {.kind = EffectKind::unknown, .step = &step, .why = "is intercepted"};
    if (step.block.size > 1) return {.kind = EffectKind::block, .step = &step, .block = &step};
    const bool own_effect =
        step.runs_code || !(traits.pure || traits.never_waits || step.only_rewrites);
    if (step.plain) return {own_effect ? EffectKind::function : EffectKind::none, &step};
    if (traits.only_sends) return of_send(step);
    if (traits.pure || traits.role == StepRole::catches) {
      Effect out{.kind = EffectKind::enclosing,
                 .step = &step,
                 .extended = only_groups(step) ? nullptr : &step};
      for (const auto& child : step.children) add_inner(out, of(*child));
      return out;
    }
    // An inbox takes a batch only inside a transaction.
    if (!step.takes_batches || traits.marks_duplicates) return {EffectKind::unknown, &step};
    return {own_effect || !step.children.empty() ? EffectKind::batchwise : EffectKind::none, &step};
  }

  Effect of_send(const StepFacts& step) {
    const RouteGraph::Call* const call = send_of(step);
    if (!call) return {EffectKind::unknown, &step};
    const Producer& target = *call->producer;
    const SendTraits traits = target.traits();
    if (traits.guarded || interface_of<const InterceptedProducer>(target))
      return {.kind = EffectKind::unknown,
              .step = &step,
              .why = "has an interceptor or a resilience policy"};
    if (const Declarations::Route* const called = called_by(step)) return of_call(step, *called);
    if (!step.takes_batches) return {EffectKind::unknown, &step};
    if (traits.only_rewrites) return {EffectKind::none, &step};
    if (!traits.one_by_one)
      return {.kind = target.data_source().empty() ? EffectKind::batchwise : EffectKind::store,
              .step = &step,
              .target = &target};
    if (!target.only_reads() || !tables_of(&target)) return {EffectKind::unknown, &step};
    if (is_written(tables_of(&target)->table_use()))
      return {.kind = EffectKind::unknown,
              .step = &step,
              .why = "could read what the route writes for an earlier message"};
    return {EffectKind::look_up, &step};
  }

  Effect of_call(const StepFacts& step, const Declarations::Route& called) {
    Effect refused{.kind = EffectKind::unknown,
                   .step = &step,
                   .why = "calls a route with onCompletion, or routes that nest too deeply"};
    if (called.has_completions || depth_ == kCallsDeepMax) return refused;
    // A route that is reached while it is read calls itself.
    const auto [known, is_new] = called_.try_emplace(&called, std::move(refused));
    if (is_new) {
      ++depth_;
      Effect out{.kind = EffectKind::enclosing, .step = &step, .extended = &step};
      for (const Step& inner : called.steps->steps())
        if (out.kind != EffectKind::unknown) add_inner(out, of(inner));
      --depth_;
      known->second = std::move(out);
    }
    return known->second;
  }

  // Nested steps run for copies, so only a block can have an effect there.
  static void add_inner(Effect& outer, Effect inner) {
    if (outer.kind == EffectKind::unknown) return;
    outer.waits = outer.waits || inner.waits;
    if (!outer.extended) outer.extended = inner.extended;
    if (inner.kind == EffectKind::none || inner.kind == EffectKind::enclosing) return;
    if (inner.kind == EffectKind::block && !outer.block) {
      outer.kind = EffectKind::block;
      outer.block = inner.block;
      return;
    }
    if (inner.kind == EffectKind::block) inner.why = "is a second transaction";
    if (inner.can_run_ahead()) inner.why = "cannot run early inside " + step_and_line(outer.step);
    outer = {.kind = EffectKind::unknown,
             .step = inner.step ? inner.step : outer.step,
             .why = std::move(inner.why)};
  }

  // A view, a trigger, a partition or a foreign key can connect any two tables of the user.
  bool is_written(const sql::TableUse& read) {
    if (!statements_) statements_ = statements_of(in_.graph, in_.route);
    return std::ranges::any_of(*statements_, [&](const sql::TableUse& one) {
      return one.is_own ? one.meets(read) : one.changes != nullptr;
    });
  }

  const PlanInputs& in_;
  std::optional<std::vector<sql::TableUse>> statements_;
  std::map<const Declarations::Route*, Effect> called_;
  size_t depth_ = 0;
};

void add_blocks(const StepFacts& step, bool nested, const EffectReader& reader,
                std::set<const Declarations::Route*>& seen, std::vector<ReachedBlock>& out) {
  if (step.block.size > 1) return out.push_back({&step, nested});
  if (!step.parts.expired()) return;
  for (const auto& child : step.children)
    add_blocks(*child, nested || !only_groups(step), reader, seen, out);
  const Declarations::Route* const called = reader.called_by(step);
  if (!called || seen.size() == kCalledRoutesMax || !seen.insert(called).second) return;
  for (const Step& inner : called->steps->steps())
    if (inner.facts) add_blocks(*inner.facts, true, reader, seen, out);
}
// NOLINTEND(misc-no-recursion)

Obstacle obstacle_of(const Effect& effect, std::string_view otherwise) {
  if (!effect.step) return {.cause = "its source takes each message through steps of its own"};
  if (effect.step->writes_shared)
    return {step_and_line(effect.step) + " can write a variable that other messages read",
            "keep the value in a variable of the message, or in a table"};
  const bool is_block = effect.step->traits.opens_unit;
  const bool has_blocks = !effect.step->children.empty() && !is_block;
  if (is_block && effect.step->block.size == 1 && effect.why.empty())
    return {"the block at " + effect.step->where.text() + " has a transaction for each message",
            "write `batch` there"};
  return {
      step_and_line(effect.step) + " " + (effect.why.empty() ? std::string(otherwise) : effect.why),
      has_blocks
          ? "make the block a step of the route or of a split; conditions and an inbox can stand inside it"
      : is_block ? "write one block with `batch` around all steps that have an effect"
                 : "move that step into the block, or into a route that an outbox leads to"};
}

// Takes steps into `attempted` for as long as they fit into one transaction.
void plan_attempt(std::span<const Effect> effects, BatchPlan& plan) {
  const Producer* first_store = nullptr;
  plan.queues_stores = true;
  for (plan.attempt_end = plan.attempt_begin; plan.attempt_end < effects.size();
       ++plan.attempt_end) {
    const Effect& one = effects[plan.attempt_end];
    if (one.kind == EffectKind::block && !plan.block && !first_store) {
      plan.block = one.block;
    } else if (one.kind == EffectKind::store && !plan.block &&
               (!first_store || first_store->data_source() == one.target->data_source())) {
      first_store = one.target;
      ++plan.stores;
      const sql::UsesTables* const user = tables_of(one.target);
      plan.queues_stores = plan.queues_stores && user && !user->table_use().has_result;
    } else if (one.kind != EffectKind::none && one.kind != EffectKind::enclosing) {
      break;
    }
    plan.only_sql = plan.only_sql && !one.waits;
  }
  const bool single = plan.attempted().size() == 1;
  plan.block_alone = single && plan.block && plan.block == effects[plan.attempt_begin].step;
  if (!single || plan.stores == 0) return;
  plan.attempt_end = plan.attempt_begin;  // it needs no copies, and no transaction around it
  plan.stores = 0;
}

Obstacle check_behind(std::span<const Effect> effects, BatchPlan& plan) {
  bool has_effect = plan.block || plan.stores > 0;
  for (const Effect& one : effects.subspan(plan.attempt_end)) {
    plan.distinct_keys = plan.distinct_keys || has_effect;
    // A step without facts is the source's own, and judges the answer to a caller.
    if (has_effect && one.kind != EffectKind::none && one.can_run_ahead() && one.step)
      return {step_and_line(one.step) + " could fail when later messages have had their effect",
              "move that step before the one with the effect, or into its block"};
    if (one.can_run_ahead()) continue;
    if (one.kind == EffectKind::unknown)
      return obstacle_of(one, "waits or has an effect for each message");
    if (has_effect)
      return obstacle_of(one, "follows an effect that it cannot share a transaction with");
    if (one.kind == EffectKind::block || one.kind == EffectKind::enclosing)
      return obstacle_of(
          effects[plan.attempt_end],
          "cannot run early behind " + step_and_line(effects[plan.attempt_begin].step));
    has_effect = true;
  }
  return {};
}

Obstacle check_reach(std::span<const Effect> effects, const BatchPlan& plan) {
  if (plan.block && !plan.block->block.obstacle.empty())
    return {plan.block->block.obstacle,
            "write plain statements as steps and pass values as parameters, or remove `batch`"};
  const auto wide = std::ranges::find_if(effects, [](const Effect& one) { return one.extended; });
  if (wide == effects.end() || plan.block) return {};
  return {step_and_line(wide->extended) + " takes one message  at a time"};
}

}  // namespace

Obstacle obstacle_of_marks(const RouteGraph& graph, std::string_view route) {
  const auto own = graph.routes().find(route);
  const auto* const source = own != graph.routes().end() && own->second.endpoint
                                 ? interface_of<sql::UsesTables>(*own->second.endpoint)
                                 : nullptr;
  if (!source) return {};
  const sql::TableUse marks = source->table_use();
  const auto sees = [&](const sql::TableUse& one) { return one.sees(marks); };
  if (std::ranges::none_of(statements_of(graph, route), sees)) return {};
  return {
      .cause =
          "a statement of the route names what the source's `onConsume` or `onConsumeFailed` writes after each row",
      .cure = "take those values from the polled row, or mark the row by a step of the block"};
}

BatchPlan plan_batches(std::span<Step> steps, const PlanInputs& inputs) {
  const auto refused = [&](Obstacle why) {
    return BatchPlan{.steps = steps, .obstacle = std::move(why)};
  };
  if (!inputs.fast.on) return refused({.cause = std::string(FastPaths::kProperty) + " is false"});
  EffectReader reader(inputs);
  std::vector<Effect> effects;
  for (const Step& step : steps) effects.push_back(reader.of(step));
  BatchPlan plan{.steps = steps, .obstacle = {}};
  const std::span ahead(effects.begin(), std::ranges::find_if_not(effects, &Effect::can_run_ahead));
  plan.attempt_begin = ahead.size();
  plan.several_functions = std::ranges::count(ahead, EffectKind::function, &Effect::kind) > 1;
  plan.looks_up = std::ranges::count(effects, EffectKind::look_up, &Effect::kind) > 0;
  const auto acts = [](const Effect& one) { return one.kind >= EffectKind::block; };
  plan.effect = static_cast<size_t>(std::ranges::find_if(effects, acts) - effects.begin());
  plan_attempt(effects, plan);
  plan.distinct_keys = plan.block && plan.block->block.fails_later;
  if (Obstacle found = check_behind(effects, plan)) return refused(std::move(found));
  if (Obstacle found = check_reach(effects, plan)) return refused(std::move(found));
  return plan;
}

std::vector<ReachedBlock> blocks_under(std::span<const Step> steps, const PlanInputs& inputs) {
  std::vector<ReachedBlock> out;
  std::set<const Declarations::Route*> seen;
  for (const Step& step : steps)
    if (step.facts) add_blocks(*step.facts, false, EffectReader(inputs), seen, out);
  return out;
}

void plan_splits(BuildContext& context) {
  const Declarations& all = Declarations::of(context);
  for (const std::weak_ptr<PartPlan>& known : all.splits) {
    const std::shared_ptr<PartPlan> split = known.lock();
    if (!split) continue;
    BatchPlan& plan = split->batches;
    plan = plan_batches(split->steps->steps(),
                        {RouteGraph::of(context), all, FastPaths::of(context), split->route});
    if (split->of_split) plan = {.steps = plan.steps, .obstacle = split->of_split};
  }
}

}  // namespace drom
