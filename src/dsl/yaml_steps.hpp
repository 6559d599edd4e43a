// Reads lists of steps and reports unknown step names.
#pragma once

#include <vector>

#include "drom/spi/route_spec.hpp"
#include "dsl/yaml_context.hpp"

namespace drom {

// Invalid steps are reported and skipped.
std::vector<StepSpec> read_steps(const YamlNode& list, YamlContext& context);

}  // namespace drom
