#include "eip/enrichment.hpp"

#include "eip/own_merge.hpp"
#include "eip/send/java_options.hpp"
#include "eip/send/written_targets.hpp"

namespace drom {
namespace {

// Camel never completes a collecting strategy here, so what it collects stays in a property.
void keep_message(Exchange& exchange, Exchange& resource, const MergeRule& rule) {
  if (rule.collector) {
    constexpr std::string_view kGrouped = "CamelGroupedExchange";
    Value all = rule.collector->empty();
    const Value* const earlier = exchange.properties.find(kGrouped);
    if (earlier && earlier->kind() == all.kind()) all = *earlier;
    Result<void> added = rule.collector->add(all, resource);
    if (!added) return exchange.fail(std::move(added.error()));
    exchange.properties.set(kGrouped, std::move(all));
  } else if (resource.failed()) {
    exchange.fail(std::move(*resource.error));
    exchange.error_exhausted = resource.error_exhausted;
  }
}

}  // namespace

MergeRule enrich_rule(const StepSpec& spec, const Config& config, BuildContext& context) {
  MergeRule rule = merge_rule(config, {}, context);
  if (!use_own_merge(rule, spec, config, MergeOf::reply, context)) return {};
  if (rule.collector)
    context.diagnostics().warning(
        "E0511", config.where("aggregationStrategy"),
        "here this strategy leaves the body as it is and fills the property CamelGroupedExchange",
        "use JsonMerge or variableReceive");
  return rule;
}

void take_result(Exchange& exchange, Exchange result) {
  exchange.message = std::move(result.message);
  for (auto& [name, value] : result.properties) exchange.properties.set(name, std::move(value));
  for (auto& [name, value] : result.variables) exchange.variables.set(name, std::move(value));
  if (result.caught) exchange.caught = std::move(result.caught);
  exchange.flow = result.flow;
  exchange.error = std::move(result.error);
  exchange.error_exhausted = result.error_exhausted;
  exchange.handled = result.handled;
}

void enrich_with(Exchange& exchange, Exchange resource, const MergeRule& rule) {
  if (rule.keeps_original || rule.collector) return keep_message(exchange, resource, rule);
  Result<Exchange> merged = exchange.copy();
  // A built-in strategy prepares the first body. A user's is called once, with both, as in Camel.
  if (rule.grows) merged = merge(*rule.strategy, std::nullopt, std::move(*merged));
  if (merged) merged = merge(*rule.strategy, std::move(*merged), std::move(resource));
  if (merged && merged->failed() && rule.grows) merged->message = exchange.message;
  if (!merged) return exchange.fail(std::move(merged.error()));
  take_result(exchange, std::move(*merged));
}

void add_enrich_options(ConfigSpec& spec) {
  spec.options = {
      {.name = "expression",
       .type = OptionType::expression,
       .doc = "The endpoint; if it is empty, the message goes on unchanged.",
       .required = true},
      {.name = "aggregationStrategy",
       .doc = "Merges the message and what was fetched; by default the latter wins."},
      {.name = "aggregateOnException",
       .type = OptionType::boolean,
       .doc = "Gives a failure to the strategy too, which can drop the error.",
       .fallback = "false"},
      {.name = "variableReceive",
       .doc =
           "Puts the resulting body into this variable and its headers into `header:VARIABLE.NAME`, and keeps the message."},
      {.name = "ignoreInvalidEndpoint",
       .type = OptionType::boolean,
       .doc = "Goes on unchanged if the URI is not a valid endpoint.",
       .fallback = "false"}};
  add_merge_clause(spec, MergeOf::reply);
  add_component_tuning(spec);
  DynamicTargets::add_options(spec);
  spec.inline_expression = "expression";
}

Result<std::optional<DynamicTargets::Target>> resource_of(const DynamicTargets& targets,
                                                          const Exchange& exchange,
                                                          const Scope& scope) {
  Result<std::vector<DynamicTargets::Target>> all = targets.evaluate(exchange, scope.eval());
  if (!all) return std::move(all.error());
  if (all->size() > 1)
    return Error(
        ErrorKind::data,
        "the expression names " + std::to_string(all->size()) + " endpoints instead of one",
        "for several, use recipientList");
  return all->empty() ? std::nullopt : std::optional(std::move(all->front()));
}

std::string fixed_resource(const StepSpec& spec, const Config& config, BuildContext& context) {
  const std::shared_ptr<WrittenTargets> written = WrittenTargets::of(spec, config, context);
  if (!written || config.flag("ignoreInvalidEndpoint")) return {};
  const std::string scheme(scheme_of(written->text));
  if (context.registry().component(scheme)) return written->text;
  context.diagnostics().warning(
      "E0505", config.where("expression"),
      "there is no connector '" + scheme + "': without a stub, every message fails here",
      did_you_mean(scheme, context.registry().component_names()));
  return {};
}

}  // namespace drom
