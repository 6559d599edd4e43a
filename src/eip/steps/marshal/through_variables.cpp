#include "eip/steps/marshal/through_variables.hpp"

#include "expr/variables.hpp"

namespace drom {
namespace {

class ThroughVariables final : public Processor {
 public:
  ThroughVariables(std::unique_ptr<Processor> step, const Config& config)
      : step_(std::move(step)),
        input_(config.text("variableSend")),
        output_(config.text("variableReceive")) {}

  void run(Batch& batch, Scope& scope) override {
    List bodies;
    for (Exchange& exchange : batch) {
      bodies.push_back(exchange.message.body);
      if (!input_.empty()) exchange.message.body = get_variable(exchange, scope.eval(), input_);
    }
    step_->run(batch, scope);
    for (size_t i = 0; i < batch.size(); ++i) {
      Exchange& exchange = batch[i];
      if (output_.empty() && !exchange.failed()) continue;
      Value result = std::exchange(exchange.message.body, std::move(bodies[i]));
      if (exchange.failed()) continue;
      Result<void> stored = set_variable(exchange, scope.eval(), output_, std::move(result));
      if (!stored) exchange.fail(std::move(stored.error()));
    }
  }

 private:
  std::unique_ptr<Processor> step_;
  std::string input_;
  std::string output_;
};

}  // namespace

void add_body_variables(ConfigSpec& spec) {
  spec.options.push_back(
      {.name = "variableSend", .doc = "Converts this variable instead of the body."});
  spec.options.push_back(
      {.name = "variableReceive", .doc = "Puts the result into this variable and keeps the body."});
}

Step through_variables(std::unique_ptr<Processor> step, const Config& config) {
  if (!config.has("variableSend") && !config.has("variableReceive")) return Step(std::move(step));
  return Step(std::make_unique<ThroughVariables>(std::move(step), config));
}

}  // namespace drom
