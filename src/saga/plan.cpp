#include "saga/plan.hpp"

#include "saga/call_target.hpp"
#include "saga/named.hpp"
#include "saga/node.hpp"
#include "saga/unnamed.hpp"
#include "spi/deliveries.hpp"
#include "spi/final_unit.hpp"
#include "spi/places.hpp"
#include "spi/route_graph.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

constexpr const char* kExample =
    "- saga:\n    name: order\n    correlation: {header: order}\n    steps:\n"
    "      - sagaStep: {name: charge, action: \"mock:charge\", compensation: \"mock:refund\"}\n"
    "      - sagaWait: {name: packed, timeout: 30m}\n";

ConfigSpec step_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "sagaStep";
  spec.title = "Saga step";
  spec.doc =
      "One action of a saga, with its compensation. The action is an endpoint, or `steps`. A saga "
      "that has a name stores its input, and goes on here after a crash; any other runs in memory.";
  spec.options = {
      option(
          "name", text,
          "Names the step in the tables and in idempotency keys; required in a saga with a name."),
      option("action", text, "The endpoint that does the work."),
      option("compensation", text, "The endpoint that undoes the action."),
      option("completion", text, "The endpoint that is called when the whole saga has succeeded."),
      option("transacted", boolean,
             "Commits the SQL and outbox rows of each call with the state of the saga.", "false"),
      option(
          "singleCall", boolean,
          "The action has no effect but one call, so a certain refusal needs no compensation. By "
          "default true if `action` is not a route."),
      option("forwardOnly", boolean,
             "The action cannot be undone; after it the saga only goes forward.", "false"),
      bounded(
          option("maxAttempts", integer,
                 "Attempts of the action at temporary errors. By default 1, and with `transacted` "
                 "the maxRetryAttempts of the service."),
          1, INT32_MAX)};
  spec.steps = StepsRule::optional;
  spec.example = kExample;
  return spec;
}

ConfigSpec wait_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "sagaWait";
  spec.title = "Saga wait";
  spec.doc = "Lets a saga that has a name wait in its database, for saga:signal or for a time.";
  spec.options = {
      required_option("name", text,
                      "The event of the signal, and the variable that gets its body."),
      bounded(option("count", integer, "How many signals with different messageId it takes.", "1"),
              1, kSignalsMax),
      bounded(option("timeout", duration, "How long it waits; by default without limit."), 1,
              kTimeoutMax.count()),
      enum_option("onTimeout", {"compensate", "continue"}, "What the saga does at the timeout.",
                  "compensate")};
  spec.example = kExample;
  return spec;
}

class Reader {
 public:
  Reader(Node& node, std::string name, BuildContext& context)
      : node_(node), name_(std::move(name)), context_(context) {}

  Plan read(const StepSpec& saga, const Config& config) {
    check(config);
    if (config.has("compensation") || config.has("completion"))
      add_calls("saga", saga, config, {}, {});
    for (const StepSpec& step : saga.steps) {
      if (is_disabled(step, context_)) continue;
      if (step.name == "sagaStep") {
        add_step(step, clause_config(step_spec(), step, context_));
      } else if (step.name == "sagaWait") {
        add_wait(clause_config(wait_spec(), step, context_));
      } else {
        refuse(step.where, "a saga with a name cannot go on at '" + step.name + "' after a crash",
               "put it in the `steps` of a sagaStep");
      }
    }
    if (config.text("completionMode") == "MANUAL") add({kCompleteEvent}, {.signals = 1}, config);
    if (steps_.steps.empty()) refuse(config.where(), "the saga has no steps", "add a sagaStep");
    steps_.hash = std::to_string(durable::stable_hash(steps_.text()));
    plan_.definition = std::make_shared<Definition>(std::move(steps_));
    node_.ownership.add(name_);
    if (!node_.named.emplace(name_, plan_.definition).second)
      refuse(config.where("name"), "two sagas have the name '" + name_ + "'",
             "to start one saga from several routes, put it in a route that they call");
    return std::move(plan_);
  }

 private:
  void refuse(const Location& where, std::string what, std::string hint) {
    context_.diagnostics().error("E0505", where, std::move(what), std::move(hint));
  }

  void check(const Config& config) {
    if (!is_name(name_))
      refuse(config.where("name"), "'" + name_ + "' cannot name a saga", kNameHint);
    if (!config.has("correlation"))
      context_.diagnostics().error(
          "E0503", config.where(), "a saga with a name needs `correlation`",
          "give the key by which a duplicate is known, such as the order id");
    if (!config.text("propagation").starts_with("REQUIRE") || config.has("joinId") ||
        config.has("joinRoutes"))
      refuse(config.where("propagation"), "a saga with a name joins no other saga",
             "remove propagation, joinId and joinRoutes; messages reach it by saga:signal");
  }

  void add_step(const StepSpec& spec, const Config& config) {
    const std::string& name = config.text("name");
    Rule rule{.local = config.flag("transacted"), .forward_only = config.flag("forwardOnly")};
    rule.single_call = config.has("singleCall")
                           ? config.flag("singleCall")
                           : config.has("action") && !node_.targets.is_route(config.text("action"));
    if (rule.local) rule.attempts_max = node_.options.policy.attempts_max;
    if (config.has("maxAttempts")) rule.attempts_max = config.integer("maxAttempts");
    forward_ = forward_ || rule.forward_only;
    for (const std::string unused : {"compensation", "maxAttempts"})
      if (forward_ && config.has(unused))
        refuse(config.where(unused), "'" + unused + "' has no effect from a forwardOnly step on",
               "remove it, or move the step before the forwardOnly step");
    if (config.has("action") && !spec.steps.empty())
      refuse(config.where("action"), "the step has both `action` and `steps`", "keep one of them");
    const auto steps = [&] { return context_.build_pipeline(spec.steps); };
    std::string action = spec.steps.empty() ? endpoint(name, "action", spec, config, rule)
                                            : target(name + "/action", "", spec.steps[0].where,
                                                     rule, steps, spec.steps);
    add_calls(name, spec, config, std::move(action), rule);
  }

  void add_calls(const std::string& name, const StepSpec& spec, const Config& config,
                 std::string action, const Rule& rule) {
    add({name,
         {std::move(action), endpoint(name, "compensation", spec, config, rule),
          endpoint(name, "completion", spec, config, rule)}},
        rule, config);
  }

  void add_wait(const Config& config) {
    Rule rule{.signals = config.integer("count"),
              .goes_on = config.text("onTimeout") == "continue"};
    if (config.has("timeout")) rule.timeout = config.duration("timeout");
    if (config.given("onTimeout") && !rule.timeout)
      refuse(config.where("onTimeout"), "'onTimeout' has no effect without a timeout",
             "set `timeout`");
    if (forward_ && rule.timeout && !rule.goes_on)
      refuse(config.where("timeout"), "a saga cannot be compensated after a forwardOnly step",
             "set `onTimeout: continue`");
    const std::string& name = config.text("name");
    // It has no spans: nothing runs while a saga waits.
    const Places::Inside shown(
        context_,
        {.id = name + "/wait", .name = "sagaWait", .label = name, .where = config.where()});
    add({name}, rule, config);
  }

  void add(StepText step, const Rule& rule, const Config& config) {
    if (step.name.empty()) {
      context_.diagnostics().error("E0202", config.where(), "a step of a stored saga needs 'name'",
                                   "the saga finds the step by it after a crash or an upgrade");
      return steps_.add(std::move(step), rule);
    }
    if (!is_name(step.name))
      refuse(config.where("name"), "'" + step.name + "' cannot name a step", kNameHint);
    if (std::ranges::count(steps_.steps, step.name, &StepText::name) > 0)
      refuse(config.where("name"), "two steps of the saga have the name '" + step.name + "'",
             "names make the idempotency keys; choose another");
    steps_.add(std::move(step), rule);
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
    const bool outer = std::exchange(captures, !rule.local || node_.store.database().sends());
    const size_t first_call = RouteGraph::of(context_).next_call();
    const std::string role = place.substr(place.rfind('/') + 1);
    const Places::Branch branch(context_, role == "action" ? "" : role);
    const Places::Inside inside(
        context_, {.id = place, .name = "sagaStep", .label = place, .where = where, .apart = true});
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
  bool forward_ = false;
};

Step misplaced(const StepSpec& spec, const Config&, BuildContext& context) {
  // The children of a saga with a wrong option come here too.
  if (!context.diagnostics().has_errors())
    context.diagnostics().error(
        "E0505", spec.where, "'" + spec.name + "' is not in a saga with a name",
        "put it directly in the `steps` of a saga with `name` and `correlation`");
  return Step();
}

Step make_saga_step(const StepSpec& spec, const Config& config, BuildContext& context) {
  if (in_unnamed_saga(context)) return make_unnamed_step(spec, config, context);
  if (!context.diagnostics().has_errors())
    context.diagnostics().error("E0505", spec.where, "'sagaStep' is no step of a saga here",
                                "put it in the `steps` of a saga; directly, if that has a name");
  return Step();
}

}  // namespace

Plan make_plan(Node& node, const StepSpec& saga, const Config& config, BuildContext& context) {
  const Deliveries::At stored(context, {.block = StepPosition::Block::saga});
  RouteGraph::current(context).alias = config.text("name");
  return Reader(node, config.text("name"), context).read(saga, config);
}

void register_plan_steps(Registry& registry) {
  registry.add(
      StepInfo{"sagaStep", step_spec, make_saga_step, {.has_span = true, .in_history = true}});
  registry.add(StepInfo{"sagaWait", wait_spec, misplaced});
}

}  // namespace drom::saga
