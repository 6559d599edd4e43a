// The component `rest:`, which stands for platform-http in `from` and for http in `to`.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

void register_rest_endpoint(Registry& registry);

}  // namespace drom
