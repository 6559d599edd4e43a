// Registers the built-in steps. The build writes the function: it calls register_NAME_step() for
// each file steps/NAME.cpp.
#pragma once

namespace drom {

class Registry;

void register_steps(Registry& registry);

}  // namespace drom
