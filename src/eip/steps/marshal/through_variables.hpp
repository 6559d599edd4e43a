// The options variableSend and variableReceive for a plain step that replaces the body.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

void add_body_variables(ConfigSpec& spec);
// `step` itself if neither option is set.
Step through_variables(std::unique_ptr<Processor> step, const Config& config);

}  // namespace drom
