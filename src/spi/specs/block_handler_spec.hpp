// The options by which a step that opens a unit of work gets an error handler of its own. The step
// declares them, and the planner obeys them. Load time.
#pragma once

#include "drom/spi/route_spec.hpp"

namespace drom {

std::vector<OptionSpec> block_handler_options();
// The first of these options that `step` has; null if it has none.
const OptionText* find_block_handler(const StepSpec& step);

}  // namespace drom
