#include "saga/plan/plan_specs.hpp"

#include "saga/run/node.hpp"
#include "saga/unnamed.hpp"
#include "spi/step_support.hpp"

namespace drom::saga {
namespace {

constexpr const char* kExample =
    "- saga:\n    name: order\n    correlation: {header: order}\n    steps:\n"
    "      - sagaStep: {name: charge, action: \"mock:charge\", compensation: \"mock:refund\"}\n"
    "      - sagaWait: {name: packed, timeout: 30m}\n";

OptionSpec time_option(std::string name, std::string doc) {
  return bounded(option(std::move(name), OptionType::duration, std::move(doc)), 1,
                 kTimeoutMax.count());
}

ConfigSpec event_clause() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "event";
  spec.title = "Event";
  spec.doc =
      "One of several events. The first whose signal comes ends the wait, and its steps run.";
  spec.options = {required_option("name", text,
                                  "The event of the signal, and the variable that gets its body.")};
  spec.steps = StepsRule::optional;
  spec.repeat = true;
  return spec;
}

ConfigSpec reminder_clause() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "reminder";
  spec.title = "Reminder";
  spec.doc =
      "An action while the wait goes on: an endpoint, or `steps`. Its failure does not end the wait.";
  spec.options = {
      required_option("name", text, "Names it in the tables and in idempotency keys."),
      time_option("after", "From the start of the wait to the first reminder; by default `every`."),
      time_option("every", "From one reminder to the next; by default there is only one."),
      bounded(option("count", integer, "With `every`: how many at most.",
                     std::to_string(kRemindersMax)),
              1, kRemindersMax),
      option("action", text, "The endpoint that is called."),
      option("transacted", boolean, "Commits its SQL and outbox rows with the state of the saga.",
             "false"),
      bounded(
          option("maxAttempts", integer,
                 "Attempts at temporary errors; by default the maxRetryAttempts of the service."),
          1, INT32_MAX)};
  spec.steps = StepsRule::optional;
  spec.repeat = true;
  return spec;
}

ConfigSpec otherwise_clause() {
  ConfigSpec spec;
  spec.name = "otherwise";
  spec.title = "Otherwise";
  spec.doc = "The steps that run at the timeout. Then the saga goes on after the wait.";
  spec.steps = StepsRule::optional;
  return spec;
}

Step misplaced(const StepSpec& spec, const Config&, BuildContext& context) {
  // The children of a saga with a wrong option come here too.
  if (!context.diagnostics().has_errors())
    context.diagnostics().error(
        "E0505", spec.where, "'" + spec.name + "' is not in a saga with a name",
        "put it in the `steps` of a saga with `name` and `correlation`, and not inside a sagaStep");
  return Step();
}

Step make_saga_step(const StepSpec& spec, const Config& config, BuildContext& context) {
  if (in_unnamed_saga(context)) return make_unnamed_step(spec, config, context);
  if (!context.diagnostics().has_errors())
    context.diagnostics().error("E0505", spec.where, "'sagaStep' is no step of a saga here",
                                "put it in the `steps` of a saga, and not inside another sagaStep");
  return Step();
}

}  // namespace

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
      option("compensationReply", text,
             "The compensation is done when the saga gets the signal with this event."),
      option("compensationRefusal", text,
             "The event of a signal that refuses the compensation, and so parks the saga."),
      bounded(option("replyTimeout", duration,
                     "After this time without a reply, the compensation is repeated.", "5m"),
              1, kTimeoutMax.count()),
      option("completion", text, "The endpoint that is called when the whole saga has succeeded."),
      option("transacted", boolean,
             "Commits the SQL and outbox rows of each call with the state of the saga.", "false"),
      option("singleCall", boolean,
             "The action has no effect but one call, so a definite refusal of that call needs no "
             "compensation. By default true if `action` is not a route."),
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
  spec.doc =
      "Lets a saga that has a name wait in its database: for saga:signal, for the first of several events, or for a time.";
  spec.options = {
      required_option(
          "name", text,
          "The event of the signal, and the variable that gets its body. With `event` it only names the wait."),
      bounded(option("count", integer, "How many signals with different messageId it takes.", "1"),
              1, kSignalsMax),
      time_option("timeout", "How long it waits; by default without limit."),
      option(
          "deadline", expression,
          "The timeout as a duration or a point in time. With `timeout` the earlier one counts, and this one can be missing."),
      zone_option(),
      enum_option("onTimeout", {"compensate", "continue"}, "What the saga does at the timeout.",
                  "compensate")};
  spec.clauses = {event_clause(), reminder_clause(), otherwise_clause()};
  spec.example = kExample;
  return spec;
}

ConfigSpec reject_spec() {
  using enum OptionType;
  ConfigSpec spec;
  spec.name = "sagaReject";
  spec.title = "Saga reject";
  spec.doc =
      "Compensates a saga that has a name, for a business reason. The header SagaRejection gives "
      "the reason to whoever started the saga or asks for its status.";
  spec.options = {required_option("reason", expression, "Why; a text can hold ${...}."),
                  option("name", text, "Names the step in the tables.")};
  spec.scalar = "reason";
  spec.example =
      "- saga:\n    name: order\n    correlation: {header: order}\n    steps:\n"
      "      - sagaStep: {name: hold, action: \"mock:hold\", compensation: \"mock:release\"}\n"
      "      - filter:\n          simple: \"${header.total} > 1000\"\n          steps:\n"
      "            - sagaReject: \"${header.total} is above the limit\"\n";
  return spec;
}

ConfigSpec complete_spec() {
  ConfigSpec spec;
  spec.name = "sagaComplete";
  spec.title = "Saga complete";
  spec.doc =
      "Ends a saga that has a name with success, and skips its remaining steps. Its completions run, "
      "and no compensation does.";
  spec.options = {option("name", OptionType::text, "Names the step in the tables.")};
  spec.example =
      "- saga:\n    name: order\n    correlation: {header: order}\n    steps:\n"
      "      - filter:\n          simple: \"${header.total} == 0\"\n          steps:\n"
      "            - sagaComplete: {}\n"
      "      - sagaStep: {name: charge, action: \"mock:charge\", compensation: \"mock:refund\"}\n";
  return spec;
}

ConfigSpec saga_event_spec() {
  ConfigSpec spec = event_clause();
  spec.doc =
      "An event of a named saga that ends whichever wait the saga is in. Its steps run in place of the remaining ones, and then the saga completes.";
  return spec;
}

void register_plan_steps(Registry& registry) {
  registry.add(StepInfo{"sagaStep",
                        step_spec,
                        make_saga_step,
                        {.has_span = true, .in_history = true, .role = StepRole::saga_step}});
  registry.add(StepInfo{"sagaWait", wait_spec, misplaced});
  registry.add(StepInfo{"sagaReject", reject_spec, misplaced});
  registry.add(StepInfo{"sagaComplete", complete_spec, misplaced});
}

}  // namespace drom::saga
