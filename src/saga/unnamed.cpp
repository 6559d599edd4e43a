#include "saga/unnamed.hpp"

#include "expr/guess.hpp"
#include "saga/plan/call_target.hpp"
#include "spi/call_id.hpp"
#include "spi/call_record.hpp"
#include "spi/trace/places.hpp"

namespace drom::saga {
namespace {

constexpr std::string_view kSagaKey = "SagaKey";

struct UnnamedDepth {
  size_t sagas = 0;
  bool after_call = false;  // the action of the latest step calls a service
  bool undoes_all = false;  // the innermost has a compensation of its own

  static UnnamedDepth& of(BuildContext& context) {
    return context.shared<UnnamedDepth>(std::make_shared<UnnamedDepth>);
  }
};

// One attempt of an action. The calls of an error handler are not counted if it acts outside.
class CountedAttempt final : public AsyncProcessor {
 public:
  CountedAttempt(AsyncProcessor& action, bool whole, CallRecord& total)
      : action_(action), whole_(whole), total_(total) {}

  async<> run(Batch& batch, Scope& scope) override {
    Exchange& exchange = batch.front();
    const std::shared_ptr<CallRecord> outer = attached<CallRecord>(exchange);
    const auto calls = std::make_shared<CallRecord>();
    attach(exchange, calls);
    Scope inner = scope;
    if (whole_) inner.errors = nullptr;
    co_await run_one(action_, exchange, inner);
    detach<CallRecord>(exchange);
    for (CallRecord* const sum : {&total_, outer.get()}) {
      if (!sum) continue;
      sum->unsent += calls->unsent;
      sum->barred += calls->barred;
      sum->refused += calls->refused;
      sum->sent += calls->sent;
    }
  }

 private:
  AsyncProcessor& action_;
  bool whole_;
  CallRecord& total_;
};

bool all_were_refused(const CallRecord& calls) {
  return calls.sent == calls.refused && calls.unsent + calls.barred + calls.refused > 0;
}

void restore_sent_body(Message& message, const Message& sent) {
  message.body = sent.body;
  message.answer = sent.answer;
  message.described = sent.described;
  for (const std::string_view name : {"Content-Type", "Content-Encoding"}) {
    message.headers.erase(name);
    for (const Headers::Entry& entry : sent.headers)
      if (iequals(entry.first, name)) message.headers.set(entry.first, entry.second, entry.origin);
  }
}

class UnnamedStep final : public AsyncProcessor {
 public:
  struct Calls {
    std::unique_ptr<AsyncProcessor> action, compensation, completion;
    bool follows_call = false;  // the action calls a service, and so does that of the step before
  };
  UnnamedStep(std::string name, Calls calls, bool single_call, BuildContext& context)
      : calls_(std::move(calls)), single_call_(single_call), registry_(context.registry()) {
    step_.route = context.route_id();
    step_.id = std::move(name);
    step_.compensation = calls_.compensation.get();
    step_.completion = calls_.completion.get();
  }

  async<> run(Batch& batch, Scope& scope) override {
    if (step_.id.empty()) step_.id = scope.step;  // the planner names a step after it is made
    for (Exchange& exchange : batch) {
      Result<std::shared_ptr<SagaInput>> input = co_await enlist(exchange, scope);
      if (input) {
        co_await act(exchange, **input, scope);
      } else {
        exchange.fail(std::move(input.error()));
      }
    }
  }

 private:
  async<Result<std::shared_ptr<SagaInput>>> enlist(Exchange& exchange, const Scope& scope) {
    const Result<SagaPtr> saga = co_await saga_of(exchange, registry_);
    if (!saga) co_return saga.error();
    if (!*saga)
      co_return saga_error("the message of this sagaStep has left its saga",
                           "put the saga behind the step that has made this message");
    if (calls_.follows_call && exchange.message.answer && exchange.message.has_its_own_body()) {
      Result<void> told =
          guessed(scope.eval(), Guess::shadowed_value,
                  "the action gets the reply of the action before it, not the input of the saga",
                  "keep the input in a variable, and set the body between the steps");
      if (!told) co_return std::move(told.error());
    }
    co_return co_await enlist_with_message(**saga, step_, exchange);
  }

  async<> act(Exchange& exchange, SagaInput& input, Scope& scope) {
    // A redelivered message begins another saga. Under the ids of the message, a service would take
    // its actions for repetitions of those that were compensated.
    const CallPlacePtr place = call_place(exchange);
    const Value* const shown = exchange.properties.find(kSagaKey);
    const Value outer_key = shown ? *shown : Value();
    begin_saga_calls(exchange, input.key + "/do", std::nullopt);
    // A redelivery repeats the attempt, which does not enlist the step again.
    CallRecord calls;
    std::vector<Step> steps;
    steps.emplace_back(std::make_unique<CountedAttempt>(*calls_.action, single_call_, calls));
    steps.back().id = step_.id;
    Pipeline attempts(std::move(steps));
    co_await run_one(attempts, exchange, scope);
    exchange.properties.erase(kSagaKey);
    if (!outer_key.is_null()) exchange.properties.set(kSagaKey, outer_key);
    if (!place) end_calls(exchange);
    return_to(exchange, place);

    Message& message = exchange.message;
    if (exchange.failed() || exchange.handled) {
      input.without_effect = single_call_ && all_were_refused(calls);
    } else if (calls.sent > 0 && message.body.is_null() && !message.stream) {
      restore_sent_body(message, input.exchange.message);  // after an answer such as a 204
    } else {
      input.exchange.properties.set("SagaResult", message.body);
    }
  }

  SagaStep step_;
  Calls calls_;
  bool single_call_;
  const Registry& registry_;
};

void check_unnamed_step(const StepSpec& spec, const Config& config, Diagnostics& problems) {
  const auto refuse = [&](const std::string& option, const std::string& instead) {
    problems.error("E0505", config.where(option), "'" + option + "' needs a saga with a name",
                   instead + "give the saga `name` and `correlation`, which stores it");
  };
  if (config.flag("transacted")) refuse("transacted", "put `transacted` into its `steps`, or ");
  if (config.flag("forwardOnly")) refuse("forwardOnly", "put the action behind the saga, or ");
  if (config.has("maxAttempts")) refuse("maxAttempts", "give the route a redeliveryPolicy, or ");
  for (const char* const name : {"compensationReply", "compensationRefusal", "replyTimeout"})
    if (config.given(name)) refuse(name, "remove it, or ");
  if (config.has("action") && !spec.steps.empty())
    problems.error("E0505", config.where("action"), "the step has both `action` and `steps`",
                   "keep one of them");
}

}  // namespace

// NOLINTNEXTLINE(misc-no-recursion): as deep as the route file
bool has_saga_steps(const StepSpec& saga) {
  for (const std::vector<StepSpec>* const nodes : {&saga.steps, &saga.clauses})
    for (const StepSpec& node : *nodes) {
      if (node.name == "sagaStep" || node.name == "sagaWait") return true;
      if (node.name != "saga" && has_saga_steps(node)) return true;
    }
  return false;
}

std::unique_ptr<Pipeline> build_unnamed_steps(const StepSpec& saga, BuildContext& context) {
  UnnamedDepth& depth = UnnamedDepth::of(context);
  ++depth.sagas;
  depth.after_call = false;
  const bool outer = std::exchange(depth.undoes_all, saga.find("compensation") != nullptr);
  std::unique_ptr<Pipeline> steps = context.build_pipeline(saga.steps);
  depth.undoes_all = outer;
  --depth.sagas;
  return steps;
}

bool in_unnamed_saga(BuildContext& context) { return UnnamedDepth::of(context).sagas > 0; }

Step make_unnamed_step(const StepSpec& spec, const Config& config, BuildContext& context) {
  check_unnamed_step(spec, config, context.diagnostics());
  const auto call = [&](std::string_view role) {
    const Places::Branch branch(context, std::string(role == "action" ? "" : role));
    return config.has(role) ? build_call(spec, config, role, context) : nullptr;
  };
  if (Probe* const own = Places::of(context).innermost())
    own->place.uncompensated = !config.has("compensation") && !UnnamedDepth::of(context).undoes_all;
  UnnamedStep::Calls calls;
  calls.action = config.has("action") ? call("action") : context.build_pipeline(spec.steps);
  context.begin_unit(BuildContext::Unit::none);
  calls.compensation = call("compensation");
  calls.completion = call("completion");
  context.end_unit();
  const ComponentInfo* const target = context.registry().component_of(config.text("action"));
  const bool single_call =
      config.has("singleCall") ? config.flag("singleCall") : target && !target->calls_route;
  const bool calls_service = target && !target->stays_in_process();
  calls.follows_call =
      std::exchange(UnnamedDepth::of(context).after_call, calls_service) && calls_service;
  return Step(
      std::make_unique<UnnamedStep>(config.text("name"), std::move(calls), single_call, context));
}

async<Result<std::shared_ptr<SagaInput>>> enlist_with_message(Saga& saga, const SagaStep& step,
                                                              Exchange& exchange) {
  if (const std::shared_ptr<SavedOptions> options = attached<SavedOptions>(exchange))
    for (const auto& [name, value] : options->values) exchange.message.headers.set(name, value);
  const auto input = std::make_shared<SagaInput>();
  input->exchange = exchange.detached();
  set_saga(input->exchange, nullptr);
  const Result<void> enlisted = co_await saga.enlist_with(step, input, exchange);
  if (!enlisted) co_return enlisted.error();
  co_return input;
}

}  // namespace drom::saga
