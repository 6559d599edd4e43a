// What is wrong or doubtful in the steps of a named saga, as far as one step shows it. Load time.
#pragma once

#include <set>

#include "drom/spi/build_context.hpp"
#include "saga/plan/definition.hpp"

namespace drom::saga {

void check_saga(const Config& config, BuildContext& context);
void check_wait(const Config& config, bool has_event, bool has_otherwise, BuildContext& context);
void check_reply(const Config& step, BuildContext& context);
void check_passed_reply(const StepSpec& before, const StepSpec& step, BuildContext& context);
void check_stops(const StepSpec& step, BuildContext& context);
// For the name of a step and those of its answers, which join the `known` ones.
void check_names(const StepText& step, const Rule& rule, const Config& config,
                 std::set<std::string>& known, BuildContext& context);
// For a loop whose rules are the last ones of `saga`.
void check_rounds(const StepSpec& spec, const Definition& saga, size_t loop, BuildContext& context);

// The options of a block, of which a saga takes only `allowed`.
Config block_config(const ConfigSpec& known, const StepSpec& spec,
                    const std::set<std::string>& allowed, BuildContext& context);
// How many branches of a fork run at once.
int64_t width_of(const StepSpec& spec, const Config& config, BuildContext& context);

}  // namespace drom::saga
