// script: evaluates an expression for its effects and drops its value. Plain.
#include "drom/spi/build_context.hpp"
#include "eip/unbatched.hpp"
#include "expr/abilities.hpp"

namespace drom {
namespace {

class RunScript final : public Processor {
 public:
  explicit RunScript(ExpressionPtr expression)
      : expression_(std::move(expression)),
        script_(dynamic_cast<const Script*>(expression_.get())) {}
  void run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> done = apply(exchange, scope.eval());
      if (!done) exchange.fail(std::move(done.error()));
    }
  }

 private:
  Result<void> apply(Exchange& exchange, const EvalScope& scope) const {
    if (script_) return script_->run(exchange, scope);
    const Result<Value> value = expression_->evaluate(exchange, scope);
    return value ? Result<void>() : value.error();
  }

  ExpressionPtr expression_;
  const Script* script_;  // null: the language cannot change an exchange
};

ConfigSpec script_spec() {
  ConfigSpec spec;
  spec.name = "script";
  spec.title = "Script";
  spec.doc =
      "Runs an expression for its changes to the exchange and drops its value. An error of it fails the message.";
  spec.options = {{.name = "expression",
                   .type = OptionType::expression,
                   .doc = "The script.",
                   .required = true}};
  spec.inline_expression = "expression";
  spec.example = "- script:\n    jsonpath: \"$.id\"\n";
  return spec;
}

Step make_script(const StepSpec&, const Config& config, BuildContext&) {
  // A script can compute the names of the variables that it writes.
  return unbatched(Step(std::make_unique<RunScript>(config.expression("expression"))));
}

}  // namespace

void register_script_step(Registry& registry) {
  registry.add(StepInfo{"script", script_spec, make_script});
}

}  // namespace drom
