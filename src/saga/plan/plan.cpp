#include "saga/plan/plan.hpp"

#include "saga/plan/call_target.hpp"
#include "saga/plan/plan_checks.hpp"
#include "saga/plan/plan_specs.hpp"
#include "saga/run/node.hpp"
#include "saga/run/signals.hpp"
#include "spi/deliveries.hpp"
#include "spi/load/final_unit.hpp"
#include "spi/load/send_targets.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/places.hpp"

namespace drom::saga {
namespace {

constexpr size_t kItemDigits = std::string_view("[9999]").size();

ConfigSpec spec_of(const ConfigSpec& step, const StepSpec& clause) {
  const auto found = std::ranges::find(step.clauses, clause.name, &ConfigSpec::name);
  return found == step.clauses.end() ? ConfigSpec() : *found;
}

// NOLINTBEGIN(misc-no-recursion): as deep as the route file

// Positions change with a deployment, so a branch is known by the first name in it.
std::string first_name(const StepSpec& block) {
  for (const std::vector<StepSpec>* const nodes : {&block.steps, &block.clauses})
    for (const StepSpec& node : *nodes)
      if (std::string name = node.find("name") ? std::string(node.text("name")) : first_name(node);
          !name.empty())
        return name;
  return {};
}

class Reader {
 public:
  Reader(Node& node, std::string name, BuildContext& context)
      : node_(node), name_(std::move(name)), context_(context) {}

  Plan read(const StepSpec& saga, const Config& config) {
    check_saga(config, context_);
    plan_.zone = check_deadline(saga, config, context_);
    for (const StepSpec& clause : saga.clauses) {
      if (clause.name == "option") options_.emplace(clause.text("key"));
      has_events_ = has_events_ || clause.name == "event";
    }
    undoes_all_ = config.has("compensation");
    if (config.has("compensation") || config.has("completion"))
      add_calls({"saga"}, saga, config, {});
    read_steps(saga.steps, {});
    if (config.text("completionMode") == "MANUAL") add({kCompleteEvent}, {.signals = 1}, config);
    if (steps_.steps.empty()) refuse(config.where(), "the saga has no steps", "add a sagaStep");
    add_events(saga, config);
    if (completes_) add({"saga.exit"}, {.kind = Kind::end}, config);
    if (config.has("result"))
      add({"saga.result", {}, {expression("result", saga, config, "result", Use::value)}},
          {.kind = Kind::result}, config);
    steps_.hash = std::to_string(durable::stable_hash(steps_.text()));
    plan_.definition = std::make_shared<Definition>(std::move(steps_));
    node_.ownership.add(name_);
    node_.stalls.add_name(name_);
    if (!node_.named.emplace(name_, plan_.definition).second)
      refuse(config.where("name"), "two sagas have the name '" + name_ + "'",
             "to start one saga from several routes, put it in a route that they call");
    return std::move(plan_);
  }

 private:
  struct Branch {
    size_t parent = kNone, index = 0;
    Rule rule(Kind kind) const { return {.kind = kind, .parent = parent, .branch = index}; }
  };
  // Whether a forwardOnly step lies on the ways to here.
  struct Forward {
    bool all = false, any = false;
    void join(const Forward& other) { *this = {all && other.all, any || other.any}; }
  };

  void refuse(const Location& where, std::string what, std::string hint) {
    context_.diagnostics().error("E0505", where, std::move(what), std::move(hint));
  }

  void read_steps(const std::vector<StepSpec>& steps, Branch in) {
    for (const StepSpec& step : steps) read_step(step, in);
    for (size_t i = 1; i < steps.size(); ++i) check_passed_reply(steps[i - 1], steps[i], context_);
  }

  void read_step(const StepSpec& step, Branch in) {
    if (is_disabled(step, context_)) return;
    if (step.name == "sagaStep")
      return add_step(step, clause_config(step_spec(), step, context_), in);
    if (step.name == "sagaWait")
      return add_wait(step, clause_config(wait_spec(), step, context_), in);
    if (step.name == "sagaReject")
      return add_reject(step, clause_config(reject_spec(), step, context_), in);
    if (step.name == "sagaComplete")
      return add_complete(step, clause_config(complete_spec(), step, context_), in);
    if (step.name == "loop") return add_loop(step, in);
    if (step.name == "choice" || step.name == "filter") return add_choice(step, in);
    if (step.name == "multicast" || step.name == "split") return add_fork(step, in);
    if (step.name == "pipeline" || step.name == "step") return read_steps(step.steps, in);
    refuse(
        step.where, "a saga with a name cannot go on at '" + step.name + "' after a crash",
        step.name == "stop"
            ? "sagaComplete ends the saga with success, and sagaReject compensates it"
            : "put it in the `steps` of a sagaStep; around these can be choice, filter, loop, multicast and split");
  }

  void add_step(const StepSpec& spec, const Config& config, Branch in) {
    Rule rule = in.rule(Kind::step);
    rule.local = config.flag("transacted");
    rule.forward_only = config.flag("forwardOnly");
    rule.single_call = config.has("singleCall")
                           ? config.flag("singleCall")
                           : config.has("action") && !node_.targets.is_route(config.text("action"));
    if (rule.local) rule.attempts_max = node_.options.policy.attempts_max;
    if (config.has("maxAttempts")) rule.attempts_max = config.integer("maxAttempts");
    if (rule.forward_only && !forward_.all && parallel_)
      refuse(config.where("forwardOnly"),
             "a parallel branch could fail while this step cannot be undone",
             "move the step behind the parallel steps, or a forwardOnly step before them");
    if (rule.forward_only) forward_ = {true, true};
    if (in_loop_ && config.has("completion"))
      refuse(config.where("completion"),
             "a step in a loop has no completion, since its rounds are not kept",
             "make the call the last step of the round, or the completion of the saga");
    for (const std::string unused : {"compensation", "maxAttempts"})
      if (forward_.all && config.has(unused))
        refuse(config.where(unused), "'" + unused + "' has no effect from a forwardOnly step on",
               "remove it, or move the step before the forwardOnly step");
    uncompensated_ = !forward_.all && !undoes_all_ && !config.has("compensation");
    StepText text{config.text("name"), {action(spec, config, rule)}};
    uncompensated_ = false;
    check_reply(config, context_);
    text.reply = config.text("compensationReply");
    text.refusal = config.text("compensationRefusal");
    if (!text.reply.empty()) rule.timeout = config.duration("replyTimeout");
    add_calls(std::move(text), spec, config, rule);
  }

  std::string action(const StepSpec& spec, const Config& config, const Rule& rule) {
    const std::string& name = config.text("name");
    check_stops(spec, context_);
    if (spec.steps.empty()) return endpoint(name, "action", spec, config, rule);
    if (config.has("action"))
      refuse(config.where("action"), "the step has both `action` and `steps`", "keep one of them");
    const auto steps = [&] { return context_.build_pipeline(spec.steps); };
    return target(name + "/action", "", spec.steps[0].where, rule, steps, spec.steps);
  }

  void add_calls(StepText text, const StepSpec& spec, const Config& config, const Rule& rule) {
    for (size_t call = 1; call < kRoles.size(); ++call)
      text.targets.at(call) = endpoint(text.name, kRoles.at(call), spec, config, rule);
    add(std::move(text), rule, config);
  }

  void add_wait(const StepSpec& spec, const Config& config, Branch in) {
    const auto has = [&](std::string_view name) {
      return std::ranges::any_of(spec.clauses, [&](const StepSpec& clause) {
        return clause.name == name && !is_disabled(clause, context_);
      });
    };
    Rule rule = in.rule(Kind::wait);
    rule.signals = has("event") ? 0 : config.integer("count");
    rule.goes_on = config.text("onTimeout") == "continue" || has("otherwise");
    if (config.has("timeout")) rule.timeout = config.duration("timeout");
    const bool ends = rule.timeout || config.has("deadline");
    check_wait(config, has("event"), has("otherwise"), context_);
    if (ends && !rule.goes_on) turns_back(config.where("timeout"), "set `onTimeout: continue`");
    StepText text{config.text("name")};
    if (check_deadline(spec, config, context_)) text.zone = config.text("timeZone");
    if (config.has("deadline")) {
      text.expressions = {
          expression(text.name + "/deadline", spec, config, "deadline", Use::value)};
      if (!is_guarded(steps_.rules, in.parent) && is_known_at_start(config, options_))
        plan_.deadlines.push_back(
            {steps_.rules.size(), in_loop_ || has_events_ || !is_known_at_start(config, {})});
    }
    // It has no spans: nothing runs while a saga waits.
    const Places::Inside shown(context_, {.id = text.name + "/wait",
                                          .name = "sagaWait",
                                          .label = text.name,
                                          .where = config.where(),
                                          .traits = {.role = StepRole::saga_decision}});
    Branch branch{add(std::move(text), rule, config)};
    const Forward before = forward_;
    Forward after = before;
    after.all = before.all || (has("event") && (has("otherwise") || !rule.goes_on));
    for (const StepSpec& clause : spec.clauses) {
      if (is_disabled(clause, context_)) continue;
      const Config own = clause_config(spec_of(wait_spec(), clause), clause, context_);
      const Places::Branch label(context_, branch_of(clause));
      forward_ = before;
      if (clause.name == "reminder") {
        add_reminder(clause, own, branch, rule);
      } else {
        if (clause.name == "event") add_event(own, branch);
        read_steps(clause.steps, branch);
        after.join(forward_);
      }
      ++branch.index;
    }
    forward_ = after;
  }

  void add_reminder(const StepSpec& spec, const Config& config, Branch in, const Rule& wait) {
    Rule rule = in.rule(Kind::reminder);
    rule.local = config.flag("transacted");
    rule.attempts_max = config.has("maxAttempts") ? config.integer("maxAttempts")
                                                  : node_.options.policy.attempts_max;
    if (config.has("after")) rule.timeout = config.duration("after");
    if (config.has("every")) {
      rule.every = config.duration("every");
      rule.count = config.integer("count");
    } else if (!rule.timeout || config.given("count")) {
      refuse(config.where("count"), "the reminder does not say when it is due",
             "set `after` for one reminder, or `every` for several");
    }
    if (wait.timeout && rule.timeout.value_or(rule.every) >= *wait.timeout)
      refuse(config.where("after"), "the wait times out before this reminder is due",
             "make the reminder earlier, or the timeout longer");
    if (!config.has("action") && spec.steps.empty())
      refuse(config.where(), "the reminder does nothing", "give it `action` or `steps`");
    add({config.text("name"), {action(spec, config, rule)}}, rule, config);
  }

  void add_reject(const StepSpec& spec, const Config& config, Branch in) {
    turns_back(spec.where, "move the sagaReject before that step");
    const std::string name =
        config.has("name") ? config.text("name") : name_of_block(spec, "reject");
    const Places::Inside shown(context_, {.id = name,
                                          .name = spec.name,
                                          .label = label_of(spec, "reason"),
                                          .where = spec.where,
                                          .traits = {.role = StepRole::saga_decision}});
    add({name, {}, {expression(name + "/reason", spec, config, "reason", Use::value)}},
        in.rule(Kind::reject), config);
  }

  void add_complete(const StepSpec& spec, const Config& config, Branch in) {
    const std::string name =
        config.has("name") ? config.text("name") : name_of_block(spec, "complete");
    const Places::Inside shown(context_, {.id = name,
                                          .name = spec.name,
                                          .label = config.text("name"),
                                          .where = spec.where,
                                          .traits = {.role = StepRole::saga_decision}});
    add({name}, in.rule(Kind::complete), config);
    completes_ = true;
  }

  // They are a last wait, which takes no time. A signal makes the saga leave any other wait for it.
  void add_events(const StepSpec& saga, const Config& config) {
    std::optional<Places::Inside> shown;
    Branch branch;
    const Forward before{false, forward_.any};
    for (const StepSpec& clause : saga.clauses) {
      if (clause.name != "event" || is_disabled(clause, context_)) continue;
      if (!shown) {
        shown.emplace(context_, StepPlace{.id = kEventsStep,
                                          .name = "event",
                                          .label = "ends any wait",
                                          .where = clause.where,
                                          .traits = {.role = StepRole::saga_decision}});
        add({"saga.end"}, {.kind = Kind::end}, config);
        completes_ = false;
        branch.parent =
            add({kEventsStep}, {.timeout = milliseconds(0), .goes_on = true, .kind = Kind::wait},
                config);
      }
      const Places::Branch label(context_, branch_of(clause));
      forward_ = before;
      add_event(clause_config(saga_event_spec(), clause, context_), branch);
      read_steps(clause.steps, branch);
      ++branch.index;
    }
  }

  void add_event(const Config& config, Branch in) {
    Rule rule = in.rule(Kind::event);
    rule.signals = 1;
    add({config.text("name")}, rule, config);
  }

  void turns_back(const Location& where, std::string hint) {
    turns_back_.push_back(where);
    if (forward_.any)
      refuse(where, "a saga cannot be compensated after a forwardOnly step", std::move(hint));
  }

  void add_choice(const StepSpec& spec, Branch in) {
    const ConfigSpec known = context_.registry().step_spec(spec.name);
    const Config config = block_config(known, spec, {"expression"}, context_);
    StepText text{name_of_block(spec, spec.name)};
    std::vector<const StepSpec*> branches;
    const StepSpec* otherwise = nullptr;
    const auto when = [&](const StepSpec& branch, const Config& own) {
      branches.push_back(&branch);
      // Stored sagas know a filter without `steps` by no name, whatever follows it.
      const std::string name = branch.has_steps ? first_name(branch) : "";
      text.expressions.push_back(
          expression("when " + name, branch, own, "expression", Use::condition));
    };
    if (spec.name == "filter") when(spec, config);
    for (const StepSpec& clause : spec.clauses) {
      if (is_disabled(clause, context_)) continue;
      if (clause.name == "otherwise")
        otherwise = &clause;
      else
        when(clause, clause_config(spec_of(known, clause), clause, context_));
    }
    if (branches.empty())
      context_.diagnostics().error("E0503", spec.where, "choice has no branch",
                                   "add `when:` with a condition and steps");
    if (otherwise) {
      branches.push_back(otherwise);
      text.expressions.emplace_back();
    }
    const Places::Inside shown(
        context_,
        {.id = text.name, .name = spec.name, .label = label_of(spec), .where = spec.where});
    Branch branch{add(std::move(text), in.rule(Kind::choice), config)};
    const Forward before = forward_;
    Forward after{before.all || otherwise, before.any};
    for (const StepSpec* const steps : branches) {
      const Places::Branch label(context_, steps == &spec ? "" : branch_of(*steps));
      forward_ = before;
      read_steps(steps->steps, branch);
      after.join(forward_);
      ++branch.index;
    }
    forward_ = after;
  }

  void add_fork(const StepSpec& spec, Branch in) {
    const bool split = spec.name == "split";
    const Config config = block_config(
        context_.registry().step_spec(spec.name), spec,
        {"expression", "parallelProcessing", "maxDegreeOfParallelism", "stopOnException"},
        context_);
    Rule rule = in.rule(split ? Kind::split : Kind::parallel);
    rule.count = width_of(spec, config, context_);
    StepText text{name_of_block(spec, spec.name)};
    if (split)
      text.expressions = {
          expression("split " + first_name(spec), spec, config, "expression", Use::list)};
    const Places::Inside shown(
        context_,
        {.id = text.name, .name = spec.name, .label = label_of(spec), .where = spec.where});
    Branch branch{add(std::move(text), rule, config)};
    const bool outer = std::exchange(parallel_, parallel_ || rule.count > 1);
    const Forward before = forward_;
    const size_t earlier_turns = turns_back_.size();
    for (const StepSpec& step : spec.steps) {
      const Places::Branch label(context_,
                                 split ? "" : "branch " + std::to_string(branch.index + 1));
      read_step(step, branch);
      if (!split) branch.index = steps_.rules[branch.parent].branches.size();
    }
    parallel_ = outer;
    if (steps_.rules[branch.parent].branches.empty() && !context_.diagnostics().has_errors())
      refuse(spec.where, "'" + spec.name + "' has no steps", "add a sagaStep");
    if (split) end_repetition(before, earlier_turns, "item", "to a second split");
  }

  void add_loop(const StepSpec& spec, Branch in) {
    ConfigSpec known = context_.registry().step_spec(spec.name);
    Config config =
        block_config(known, spec, {"expression", "doWhile", "copy", "maxIterations"}, context_);
    std::ranges::find(known.options, "expression", &OptionSpec::name)->type = OptionType::predicate;
    if (config.flag("doWhile")) config = clause_config(known, spec, context_);
    // The first entry keeps the first message, and that of a loop gets another one in each round.
    if (steps_.rules.empty()) add({kStartStep}, {}, config);
    Rule rule = in.rule(Kind::loop);
    rule.conditional = config.flag("doWhile");
    rule.copies = config.flag("copy");
    rule.count = config.integer("maxIterations");
    StepText text{name_of_block(spec, spec.name)};
    text.expressions = {expression((rule.conditional ? "while " : "loop ") + first_name(spec), spec,
                                   config, "expression",
                                   rule.conditional ? Use::condition : Use::value)};
    const Places::Inside shown(
        context_,
        {.id = text.name, .name = spec.name, .label = label_of(spec), .where = spec.where});
    const size_t loop = add(std::move(text), rule, config), earlier_turns = turns_back_.size();
    const Forward before = forward_;
    const bool outer = std::exchange(in_loop_, true);
    read_steps(spec.steps, {loop});
    in_loop_ = outer;
    check_rounds(spec, steps_, loop, context_);
    end_repetition(before, earlier_turns, "round", "behind the loop");
  }

  void end_repetition(Forward before, size_t earlier_turns, const std::string& part,
                      const std::string& cure) {
    if (forward_.any && !before.any && turns_back_.size() > earlier_turns)
      refuse(turns_back_[earlier_turns],
             "a saga cannot be compensated after the forwardOnly step of an earlier " + part,
             "move the forwardOnly step " + cure);
    forward_.all = before.all;  // there can be no item or round
  }

  std::string name_of_block(const StepSpec& spec, const std::string& kind) {
    return spec.find("id") ? std::string(spec.text("id")) : kind + std::to_string(++numbers_[kind]);
  }

  Value expression(std::string place, const StepSpec& spec, const Config& config,
                   const char* option, Use use) {
    const OptionText* const written = spec.find(option);
    if (!written || !config.expression(option)) return {};
    if (const int64_t same = ++numbers_["/" + place]; same > 1) place += " " + std::to_string(same);
    StepSpec alone;
    alone.options.emplace_back(*written).name = "expression";
    return node_.expressions.add(name_ + "/" + place, *written, label_of(alone), use,
                                 config.expression(option));
  }

  // Returns the index of the rule.
  size_t add(StepText step, const Rule& rule, const Config& config) {
    const std::string name = step.name;
    check_names(step, rule, config, names_, context_);
    steps_.add(std::move(step), rule);
    const size_t index = steps_.rules.size() - 1;
    if (rule.signals > 0 && is_name(name) &&
        name.size() + kItemDigits * steps_.splits_around(index) > kNameMax)
      refuse(config.where("name"), "the event '" + name + "' is too long for a split",
             "leave 6 of its 64 characters for the number of each item");
    return index;
  }

  std::string endpoint(const std::string& step, const std::string& role, const StepSpec& spec,
                       const Config& config, const Rule& rule) {
    if (!config.has(role)) return {};
    return target(step + "/" + role, config.text(role), config.where(role), rule,
                  [&] { return build_call(spec, config, role, context_); });
  }

  std::string target(const std::string& place, const std::string& uri, const Location& where,
                     const Rule& rule,
                     const std::function<std::unique_ptr<AsyncProcessor>()>& build,
                     std::span<const StepSpec> steps = {}) {
    context_.begin_unit(rule.local ? BuildContext::Unit::own : BuildContext::Unit::none);
    context_.joins(node_.store.database().name(), where);
    bool& captures = FinalUnit::of(context_).captures;
    const bool outer = std::exchange(captures, !rule.local || SendTargets::of(context_).keeps_sends(
                                                                  node_.store.database().name()));
    const size_t first_call = RouteGraph::of(context_).next_call();
    const std::string role = place.substr(place.rfind('/') + 1);
    const Places::Branch branch(context_, role == "action" ? "" : role);
    const Places::Inside inside(context_, {.id = place,
                                           .name = "sagaStep",
                                           .label = place,
                                           .where = where,
                                           .apart = true,
                                           .traits = {.role = StepRole::saga_step},
                                           .uncompensated = uncompensated_,
                                           .in_round = in_loop_});
    inside.probe().owns_unit = rule.local;
    plan_.calls.push_back(build());
    node_.targets.add_probe(name_ + "/" + place, inside.probe());
    node_.targets.add_plan(plan_.calls.back().get(), {steps, first_call, context_});
    captures = outer;
    context_.end_unit();
    // A step that becomes transacted, or ceases to be, is another target for older sagas.
    return node_.targets.add(name_ + "/" + place + (rule.local ? " (transacted)" : ""), uri,
                             plan_.calls.back().get());
  }

  Node& node_;
  std::string name_;
  BuildContext& context_;
  Definition steps_;
  Plan plan_;
  Forward forward_;
  std::set<std::string> names_;    // of steps and events
  std::set<std::string> options_;  // of the saga
  bool parallel_ = false, in_loop_ = false, has_events_ = false;
  bool completes_ = false;            // a sagaComplete needs an `end` behind it
  bool undoes_all_ = false;           // the saga has a compensation of its own
  bool uncompensated_ = false;        // of the action that is being built
  std::vector<Location> turns_back_;  // the steps that can compensate the saga by themselves
  std::map<std::string, int64_t> numbers_;
};

// NOLINTEND(misc-no-recursion)

}  // namespace

Plan make_plan(Node& node, const StepSpec& saga, const Config& config, BuildContext& context) {
  const Deliveries::At stored(context, {.block = StepPosition::Block::saga});
  RouteGraph::current(context).alias = config.text("name");
  return Reader(node, config.text("name"), context).read(saga, config);
}

}  // namespace drom::saga
