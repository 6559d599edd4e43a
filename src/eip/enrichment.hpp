// Shared by the steps that merge one further message into an exchange. Event loop thread.
#pragma once

#include "eip/aggregation.hpp"
#include "eip/send/dynamic_targets.hpp"

namespace drom {

// The option aggregationStrategy; without it the rule has no strategy.
MergeRule enrich_rule(const StepSpec& spec, const Config& config, BuildContext& context);
// Gives `exchange` the message, properties, variables and outcome of `result`.
void take_result(Exchange& exchange, Exchange result);
// Merges `resource` into `exchange` by the rule, which must have a strategy.
void enrich_with(Exchange& exchange, Exchange resource, const MergeRule& rule);

// The options that enrich and pollEnrich have in common.
void add_enrich_options(ConfigSpec& spec);
// The endpoint that the expression names; nullopt if it is empty.
Result<std::optional<DynamicTargets::Target>> resource_of(const DynamicTargets& targets,
                                                          const Exchange& exchange,
                                                          const Scope& scope);
// The URI of a step that spells it out, so that it can be checked at load time. Empty if it is
// computed, may be invalid or has no connector.
std::string fixed_resource(const StepSpec& spec, const Config& config, BuildContext& context);

}  // namespace drom
