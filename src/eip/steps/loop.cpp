// Loop: runs its children a number of times, or while a condition holds.
#include "drom/rt/body_stream.hpp"
#include "drom/rt/unit_of_work.hpp"
#include "eip/named_bean.hpp"
#include "eip/rounds.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/call_id.hpp"
#include "spi/load/run_services.hpp"

namespace drom {
namespace {

class Loop final : public AsyncProcessor {
 public:
  struct Options {
    ExpressionPtr expression;
    bool conditional = false;
    bool copies = false;
    bool breaks_on_shutdown = false;
    int64_t rounds_max = 0;
  };
  Loop(Options options, std::vector<Step> steps, const RunServices& services)
      : options_(std::move(options)), children_(std::move(steps)), services_(services) {}

  async<> run(Batch& batch, Scope& scope) override {
    Batch one;
    for (Exchange& exchange : batch) {
      one.push_back(std::move(exchange));
      co_await repeat(one, scope);
      exchange = std::move(one.front());
      one.clear();
    }
  }

 private:
  Result<int64_t> count_for(Exchange& exchange, const Scope& scope) const {
    if (options_.conditional) return INT64_MAX;
    Result<Value> value = options_.expression->evaluate(exchange, scope.eval());
    if (!value) return std::move(value.error());
    const std::optional<int64_t> count = value->to_int();
    if (!count)
      return Error(ErrorKind::data,
                   "the count of a loop is no whole number but of the kind " +
                       std::string(to_string(value->kind())),
                   "for a condition, add `doWhile: true`");
    if (*count > options_.rounds_max) return too_many_rounds("loop", options_.rounds_max);
    exchange.properties.set("CamelLoopSize", *count);
    return *count;
  }

  bool goes_on(Exchange& exchange, int64_t index, const Scope& scope) const {
    if (!exchange.running() || (options_.breaks_on_shutdown && services_.stopping())) return false;
    if (!options_.conditional) return true;
    Result<bool> holds = options_.expression->matches(exchange, scope.eval());
    if (holds && *holds && index >= options_.rounds_max)
      holds = too_many_rounds("loop", options_.rounds_max);
    if (!holds) exchange.fail(holds.error());
    return holds && *holds;
  }

  async<> repeat(Batch& one, Scope& scope) {
    const Result<int64_t> count = count_for(one.front(), scope);
    if (!count) co_return one.front().fail(count.error());
    const Exchange input = options_.copies ? one.front().copy() : Exchange();
    if (UnitOfWork* const unit = one.front().unit) unit->has_parts = true;
    const CallPlacePtr place = call_place(one.front());
    Scope inner = scope;
    for (int64_t index = 0; index < *count && goes_on(one.front(), index, scope); ++index) {
      Exchange& exchange = one.front();
      if (options_.copies && index > 0) {
        exchange.message = input.message;
        exchange.properties = input.properties;
        exchange.variables = input.variables;
      }
      exchange.properties.set("CamelLoopIndex", index);
      if (place) enter_part(exchange, place, index);
      co_await children_.run(one, inner);
      if (place) return_to(one.front(), place);
      if (index + 1 < *count && Handling::is_partial(one.front()))
        co_await Handling::complete(one.front(), scope);
      if (has_streams(one) && options_.conditional && options_.expression->reads_body())
        co_await read_in(one);
      if ((index + 1) % kRoundsPerTurn == 0) co_await scope.clock.sleep(milliseconds(0));
    }
  }

  Options options_;
  Pipeline children_;
  const RunServices& services_;
};

ConfigSpec loop_spec() {
  ConfigSpec spec;
  spec.name = "loop";
  spec.title = "Loop";
  spec.doc =
      "Runs its steps several times. The properties CamelLoopIndex (from 0) and CamelLoopSize name "
      "the round. Without `steps` it takes all steps that follow.";
  spec.options = {
      {.name = "expression",
       .type = OptionType::expression,
       .doc = "The number of rounds, evaluated once; with doWhile the condition.",
       .required = true},
      {.name = "doWhile",
       .type = OptionType::boolean,
       .doc = "Repeats while the expression holds; it is checked before each round.",
       .fallback = "false"},
      {.name = "copy",
       .type = OptionType::boolean,
       .doc = "Each round begins with the message, properties and variables from before the loop.",
       .fallback = "false"},
      {.name = "breakOnShutdown",
       .type = OptionType::boolean,
       .doc = "A shutdown skips the remaining rounds; the message goes on after the loop.",
       .fallback = "false"},
      {.name = "onPrepare",
       .type = OptionType::reference,
       .doc = "A registered C++ function that runs before each round."},
      {.name = "maxIterations",
       .type = OptionType::integer,
       .doc = "More rounds fail the message.",
       .fallback = "1000000",
       .minimum = 1}};
  spec.inline_expression = "expression";
  spec.steps = StepsRule::optional;
  spec.example = "- loop:\n    constant: 3\n    steps:\n      - log: again\n";
  return spec;
}

Step make_loop(const StepSpec& spec, const Config& config, BuildContext& context) {
  Loop::Options options{.expression = config.expression("expression"),
                        .conditional = config.flag("doWhile"),
                        .copies = config.flag("copy"),
                        .breaks_on_shutdown = config.flag("breakOnShutdown"),
                        .rounds_max = config.integer("maxIterations")};
  if (options.conditional) {
    ConfigSpec conditional = loop_spec();
    conditional.options.front().type = OptionType::predicate;
    options.expression = clause_config(conditional, spec, context).expression("expression");
  }
  std::vector<Step> steps = std::move(context.build_pipeline(spec.steps)->steps());
  if (config.has("onPrepare")) {
    const ProcessFunction* const function = named_function(config, "onPrepare", context);
    if (!function) return Step();
    steps.insert(steps.begin(), make_process_step(*function))->id = "onPrepare";
  }
  return Step(
      std::make_unique<Loop>(std::move(options), std::move(steps), RunServices::of(context)));
}

}  // namespace

void register_loop_step(Registry& registry) {
  registry.add(StepInfo{"loop",
                        loop_spec,
                        make_loop,
                        {.takes_rest = true,
                         .has_span = true,
                         .copies = true,
                         .never_waits = true,
                         .keeps_body = true}});
}

}  // namespace drom
