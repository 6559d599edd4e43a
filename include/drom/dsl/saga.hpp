// Durable sagas in the fluent DSL. They need a bean drom.sqlSagaService. Load time, one thread.
//
//   named_saga(routes.from("direct:order"), "order", header("order"), [](SagaSteps& saga) {
//     saga.step("charge", "direct:charge").compensation("direct:refund");
//     saga.wait("packed").timeout(30min).reminder("nudge", 10min, "direct:nudge");
//     saga.when(simple("${body[total]} > 1000"), [](SagaSteps& large) { large.reject("too large"); });
//     saga.step("ship", [](Steps& steps) { steps.process(ship); }).forward_only();
//   });
#pragma once

#include "drom/dsl/steps.hpp"

namespace drom {

class SagaSteps {
 public:
  using Body = cpp_detail::Callback<void(SagaSteps&)>;
  using Block = Body;  // the name for programs
  explicit SagaSteps(Steps& steps) : steps_(steps) {}

  SagaSteps& step(const cpp_detail::PlacedText& name, const std::string& action,
                  Here here = Here::current()) {
    here = name.place.of(here);
    return step(name, Steps::Body(), here).with("action", action);
  }
  SagaSteps& step(const cpp_detail::PlacedText& name, const Steps::Body& action,
                  Here here = Here::current()) {
    here = name.place.of(here);
    next().then("sagaStep", {{"name", name}}, action, here);
    return *this;
  }
  // The action takes the body as a type of the program, and returns the body for the next step.
  template <class F>
    requires(!std::invocable<F&, Steps&> &&
             (cpp_detail::Typed<F> || std::derived_from<F, CheckedFunction>))
  SagaSteps& step(const cpp_detail::PlacedText& name, F action, Here here = Here::current()) {
    here = name.place.of(here);
    return step(name, [&](Steps& steps) { steps.process(std::move(action), here); }, here);
  }
  // Waits for saga:signal with this event.
  SagaSteps& wait(const std::string& event, Here here = Here::current()) {
    next().then("sagaWait", {{"name", event}}, {}, here);
    return *this;
  }
  SagaSteps& sleep(const std::string& name, milliseconds time, Here here = Here::current()) {
    return wait(name, here).timeout(time).with("onTimeout", "continue");
  }

  // Compensates the saga. `reason` can hold ${...}.
  SagaSteps& reject(const std::string& reason, Here here = Here::current()) {
    next().then("sagaReject", {{"reason", reason}}, {}, here);
    return *this;
  }

  // Ends the saga with success.
  SagaSteps& complete(Here here = Here::current()) {
    next().then("sagaComplete", {}, {}, here);
    return *this;
  }

  // Runs `body` a number of times, or while the condition holds.
  SagaSteps& loop(const Expr& count, const Body& body, Here here = Here::current()) {
    next().then("loop", {}, steps_of(body), here).with("expression", count);
    return *this;
  }
  SagaSteps& loop_while(const Expr& condition, const Body& body, Here here = Here::current()) {
    return loop(condition, body, here).with("doWhile", "true");
  }

  // Begins a choice; else_when() and otherwise() add its further branches.
  SagaSteps& when(const Expr& condition, const Body& body, Here here = Here::current()) {
    choice_ = &steps_.add("choice", here);
    return else_when(condition, body, here);
  }
  SagaSteps& else_when(const Expr& condition, const Body& body, Here here = Here::current()) {
    DROM_ASSERT(choice_);
    Choice(*choice_).when(condition, steps_of(body), here);
    return *this;
  }
  // After when(), or after wait() for its timeout.
  SagaSteps& otherwise(const Body& body, Here here = Here::current()) {
    steps_.clause("otherwise", {}, steps_of(body), here);
    return *this;
  }
  // Runs each step of `body` beside the others, and joins them. sequence() makes several steps one.
  SagaSteps& parallel(const Body& body, Here here = Here::current()) {
    next().multicast(steps_of(body), here).parallel();
    return *this;
  }
  SagaSteps& sequence(const Body& body, Here here = Here::current()) {
    next().pipeline(steps_of(body), here);
    return *this;
  }
  // Runs `body` for each item of the list, `at_once` of them at a time.
  SagaSteps& split(const Expr& list, const Body& body, int at_once = 1,
                   Here here = Here::current()) {
    next().split(list, steps_of(body), here);
    if (at_once != 1) steps_.parallel(at_once);
    return *this;
  }

  // These follow wait(). With event() it ends at the first of these events.
  SagaSteps& event(const std::string& name, const Body& body = {}, Here here = Here::current()) {
    steps_.clause("event", {{"name", name}}, steps_of(body), here);
    return *this;
  }
  SagaSteps& reminder(const std::string& name, milliseconds after, const std::string& action,
                      Here here = Here::current()) {
    return reminder({{"name", name}, {"after", std::to_string(after.count())}, {"action", action}},
                    {}, here);
  }
  // With any options: {{"name", "nudge"}, {"every", "1d"}}.
  SagaSteps& reminder(Named options, const Steps::Body& action = {}, Here here = Here::current()) {
    steps_.clause("reminder", options, action, here);
    return *this;
  }
  SagaSteps& deadline(Expr time) {
    steps_.with("deadline", std::move(time));
    return *this;
  }

  // These set an option of the most recently added step.
  SagaSteps& compensation(std::string uri) { return with("compensation", std::move(uri)); }
  SagaSteps& compensation_reply(std::string event) {
    return with("compensationReply", std::move(event));
  }
  SagaSteps& completion(std::string uri) { return with("completion", std::move(uri)); }
  SagaSteps& timeout(milliseconds time) { return with("timeout", std::to_string(time.count())); }
  SagaSteps& transacted() { return with("transacted", "true"); }
  SagaSteps& forward_only() { return with("forwardOnly", "true"); }
  SagaSteps& with(std::string option, std::string value) {
    steps_.with(std::move(option), std::move(value));
    return *this;
  }

 private:
  Steps& next() {
    choice_ = nullptr;
    return steps_;
  }
  static Steps::Body steps_of(const Body& body) {
    return [&body](Steps& steps) {
      SagaSteps inner(steps);
      if (body) body(inner);
    };
  }

  Steps& steps_;
  StepSpec* choice_ = nullptr;  // the latest step, if it is a choice
};

// Adds the saga to `route`. Its timeout, options, deadline and result are set on what this returns:
// timeout(), clause("option", ...), with("deadline", expression), with("result", expression).
inline Steps named_saga(Steps route, std::string name, const Expr& correlation,
                        const SagaSteps::Body& body, Here here = Here::current()) {
  const auto fill = [&body](Steps& steps) {
    SagaSteps saga(steps);
    body(saga);
  };
  return route.saga(fill, here).with("name", std::move(name)).with("correlation", correlation);
}

// Adds an event to the saga that named_saga() has returned. Its signal ends whichever wait the saga
// is in; `body` then runs in place of the remaining steps.
inline Steps on_saga_event(Steps saga, const std::string& name, const SagaSteps::Body& body = {},
                           Here here = Here::current()) {
  SagaSteps events(saga);
  events.event(name, body, here);
  return saga;
}

}  // namespace drom
