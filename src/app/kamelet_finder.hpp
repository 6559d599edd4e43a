// Finds kamelets by name: in files near the route file, then among the built-in ones. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

void register_kamelet_finder(Registry& registry);

}  // namespace drom
