// Durable sagas in the fluent DSL. They need a bean drom.sqlSagaService. Load time, one thread.
//
//   named_saga(routes.from("direct:order"), "order", header("order"), [](SagaSteps& saga) {
//     saga.step("charge", "direct:charge").compensation("direct:refund");
//     saga.wait("packed").timeout(30min);
//     saga.step("ship", [](Steps& steps) { steps.process(ship); }).forward_only();
//   });
#pragma once

#include "drom/dsl/steps.hpp"

namespace drom {

class SagaSteps {
 public:
  explicit SagaSteps(Steps& steps) : steps_(steps) {}

  SagaSteps& step(const std::string& name, const std::string& action, Here here = Here::current()) {
    return step(name, Steps::Block(), here).with("action", action);
  }
  SagaSteps& step(const std::string& name, const Steps::Block& action,
                  Here here = Here::current()) {
    steps_.then("sagaStep", {{"name", name}}, action, here);
    return *this;
  }
  // Waits for saga:signal with this event.
  SagaSteps& wait(const std::string& event, Here here = Here::current()) {
    steps_.then("sagaWait", {{"name", event}}, {}, here);
    return *this;
  }
  SagaSteps& sleep(const std::string& name, milliseconds time, Here here = Here::current()) {
    return wait(name, here).timeout(time).with("onTimeout", "continue");
  }

  // These set an option of the most recently added step.
  SagaSteps& compensation(std::string uri) { return with("compensation", std::move(uri)); }
  SagaSteps& completion(std::string uri) { return with("completion", std::move(uri)); }
  SagaSteps& timeout(milliseconds time) { return with("timeout", std::to_string(time.count())); }
  SagaSteps& transacted() { return with("transacted", "true"); }
  SagaSteps& forward_only() { return with("forwardOnly", "true"); }
  SagaSteps& with(std::string option, std::string value) {
    steps_.with(std::move(option), std::move(value));
    return *this;
  }

 private:
  Steps& steps_;
};

// Adds the saga to `route`. timeout() and clause() of the result set its timeout and options.
inline Steps named_saga(Steps route, std::string name, const Expr& correlation,
                        const std::function<void(SagaSteps&)>& body, Here here = Here::current()) {
  const auto fill = [&body](Steps& steps) {
    SagaSteps saga(steps);
    body(saga);
  };
  return route.saga(fill, here).with("name", std::move(name)).with("correlation", correlation);
}

}  // namespace drom
