// Routing Slip and Dynamic Router: a message visits the endpoints that an expression names. Each
// visit is a step of its own for the error handler, so a redelivery repeats no earlier visit.
#include "eip/rounds.hpp"
#include "eip/send/dynamic_targets.hpp"
#include "eip/send/send.hpp"
#include "spi/attachments/handling.hpp"
#include "spi/call_id.hpp"
#include "spi/step_support.hpp"
#include "spi/trace/trail.hpp"

namespace drom {
namespace {

// The way of one exchange. Running it sends to the current endpoint.
class Journey final : public AsyncProcessor {
 public:
  // Without `rounds_max` the expression is evaluated once.
  Journey(DynamicTargets& targets, std::string_view step, std::optional<int64_t> rounds_max)
      : targets_(targets), step_(step), rounds_max_(rounds_max) {}

  // False at the end of the way.
  bool advance() {
    if (stops_.empty()) return false;
    if (++at_ < stops_.size()) return true;
    stops_.clear();
    at_ = 0;
    return rounds_max_.has_value();
  }

  async<> run(Batch& batch, Scope& scope) override {
    Exchange& exchange = batch.front();
    scope.step = step_;  // a send after the commit outlives the pipeline of the journey
    if (stops_.empty()) plan(exchange, scope);
    if (stops_.empty()) co_return;
    Result<ProducerLease> producer = co_await targets_.producer(stops_[at_]);
    if (!producer) co_return exchange.fail(std::move(producer.error()));
    if (!*producer) co_return;
    note_target(exchange, stops_[at_].uri);
    exchange.properties.set("CamelSlipEndpoint", *exchange.properties.find("CamelToEndpoint"));
    const SendOptions options;
    co_await send(exchange, **producer, options, scope, *producer);
  }

 private:
  void plan(Exchange& exchange, const Scope& scope) {
    Result<std::vector<DynamicTargets::Target>> stops = targets_.evaluate(exchange, scope.eval());
    if (!stops) return exchange.fail(std::move(stops.error()));
    if (!stops->empty() && rounds_max_ && ++rounds_ > *rounds_max_)
      return exchange.fail(too_many_rounds("dynamicRouter", *rounds_max_));
    stops_ = std::move(*stops);
  }

  DynamicTargets& targets_;
  std::string_view step_;  // owned by the plan
  std::optional<int64_t> rounds_max_;
  int64_t rounds_ = 0;
  std::vector<DynamicTargets::Target> stops_;
  size_t at_ = 0;
};

class Slip final : public AsyncProcessor {
 public:
  Slip(std::shared_ptr<DynamicTargets> targets, std::optional<int64_t> rounds_max)
      : targets_(std::move(targets)), rounds_max_(rounds_max) {}

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) co_await travel(exchange, scope);
  }

 private:
  async<> travel(Exchange& exchange, Scope scope) {
    auto owned = std::make_unique<Journey>(*targets_, scope.step, rounds_max_);
    Journey& journey = *owned;
    std::vector<Step> steps;
    steps.emplace_back(std::move(owned)).id = scope.step;
    Pipeline visit(std::move(steps));
    exchange.properties.erase("CamelSlipEndpoint");
    int64_t visits = 0;
    do {
      const CallFrame frame(exchange, scope, std::to_string(visits));
      co_await run_one(visit, exchange, scope);
      if (++visits % kRoundsPerTurn == 0) co_await scope.clock.sleep(milliseconds(0));
    } while (exchange.running() && journey.advance());
    if (Handling::is_partial(exchange) && journey.advance())
      co_await Handling::complete(exchange, scope);
  }

  std::shared_ptr<DynamicTargets> targets_;
  std::optional<int64_t> rounds_max_;
};

ConfigSpec slip_spec() {
  ConfigSpec spec;
  spec.name = "routingSlip";
  spec.title = "Routing Slip";
  spec.doc =
      "Sends the message through a list of endpoints; each gets the reply of the one before. The "
      "property CamelSlipEndpoint names the current one. `routingSlip: NAME` reads a header.";
  spec.options = {
      {.name = "expression",
       .type = OptionType::expression,
       .doc = "The endpoints, as a text or a list; empty for none.",
       .required = true},
      {.name = "uriDelimiter", .doc = "The text between two endpoints.", .fallback = ","},
      {.name = "ignoreInvalidEndpoints",
       .type = OptionType::boolean,
       .doc = "Skips a URI that is not a valid endpoint.",
       .fallback = "false"}};
  DynamicTargets::add_options(spec);
  spec.scalar = spec.inline_expression = "expression";
  spec.example = "- routingSlip:\n    header: stations\n";
  return spec;
}

ConfigSpec router_spec() {
  ConfigSpec spec = slip_spec();
  spec.scalar.clear();
  spec.name = "dynamicRouter";
  spec.title = "Dynamic Router";
  spec.doc =
      "Sends the message to the endpoints that an expression names, and evaluates it again until "
      "it is empty. The property CamelSlipEndpoint names the latest endpoint.";
  spec.options.push_back({.name = "maxIterations",
                          .type = OptionType::integer,
                          .doc = "The message fails if the expression names endpoints more often.",
                          .fallback = "1000",
                          .minimum = 1});
  spec.example = "- dynamicRouter:\n    variable: next\n";
  return spec;
}

Step make_slip(const StepSpec& spec, const Config& config, BuildContext& context) {
  std::shared_ptr<DynamicTargets> targets =
      DynamicTargets::make(spec, config,
                           {.delimiter = config.text("uriDelimiter"),
                            .ignore_invalid = config.flag("ignoreInvalidEndpoints")},
                           context);
  if (!targets) return Step();
  std::optional<int64_t> rounds_max;
  if (spec.name == "dynamicRouter") rounds_max = config.integer("maxIterations");
  return Step(std::make_unique<Slip>(std::move(targets), rounds_max));
}

Step make_routing_slip(const StepSpec& spec, const Config& config, BuildContext& context) {
  const OptionText& written = *spec.find("expression");
  if (written.is_expression) return make_slip(spec, config, context);
  StepSpec whole = spec;
  std::erase_if(whole.options, [](const OptionText& one) { return one.name == "expression"; });
  whole.set("expression", ExpressionSpec{"header", written.text, written.where, nullptr});
  return make_slip(whole, clause_config(slip_spec(), whole, context), context);
}

}  // namespace

void register_routing_slip_step(Registry& registry) {
  registry.add(StepInfo{"routingSlip",
                        slip_spec,
                        make_routing_slip,
                        {.lists_targets = true,
                         .delimiter_option = "uriDelimiter",
                         .has_span = true,
                         .copies = true}});
  registry.add(
      StepInfo{"dynamicRouter", router_spec, make_slip, {.has_span = true, .copies = true}});
}

}  // namespace drom
