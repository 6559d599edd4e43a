// script: evaluates an expression for its effects and drops its value. Plain, unless it can write
// a shared variable.
#include "drom/spi/build_context.hpp"
#include "eip/batch/step_facts.hpp"
#include "eip/unbatched.hpp"
#include "expr/abilities.hpp"
#include "spi/attachments/postponed.hpp"

namespace drom {
namespace {

class RunScript final : public Processor {
 public:
  RunScript(ExpressionPtr expression, bool sandboxed)
      : expression_(std::move(expression)),
        script_(dynamic_cast<const Script*>(expression_.get())),
        repeatable_(sandboxed || !script_) {}
  void run(Batch& batch, Scope& scope) override {
    const EvalScope eval = scope.eval();
    for (Exchange& exchange : batch) {
      const auto run = [&] { return apply(exchange, eval); };
      Result<void> done = repeatable_ ? attempt(*this, exchange, eval, run) : run();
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
  bool repeatable_;       // it changes the exchange only at its end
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

Step make_script(const StepSpec&, const Config& config, BuildContext& context) {
  const ExpressionPtr expression = config.expression("expression");
  const bool sandboxed = expression->traits().sandboxed;
  Step step(std::make_unique<RunScript>(expression, sandboxed));
  Declarations::of(context).current().only_rewrites = sandboxed;
  if (sandboxed && !expression->reads().sets_shared_variables) return step;
  // A script can compute the names of the variables.
  return unbatched(std::move(step), context);
}

}  // namespace

void register_script_step(Registry& registry) {
  registry.add(StepInfo{"script", script_spec, make_script, {.has_span = true, .copies = true}});
}

}  // namespace drom
