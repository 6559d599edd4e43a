// `variableReceive` of `from`: moves the received body into a variable before the first step.
#pragma once

#include "eip/send/send.hpp"

namespace drom {

class FromVariable final : public Processor {
 public:
  static void prepend(Pipeline& route, const Config& from) {
    if (!from.has("variableReceive")) return;
    Step step(std::make_unique<FromVariable>(from.text("variableReceive")));
    step.id = "from";
    route.steps().insert(route.steps().begin(), std::move(step));
  }

  explicit FromVariable(std::string name) : name_(std::move(name)) {}
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      keep_in_variables(name_, exchange, scope.eval());
      exchange.message.body = Value();
    }
  }

 private:
  std::string name_;
};

}  // namespace drom
