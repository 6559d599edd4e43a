// The bean behind the built-in kamelets that edit the top-level fields of a JSON body.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

void register_json_fields(Registry& registry);

}  // namespace drom
