// Expands `rest` into routes: one per operation, from platform-http to its target, and one for the
// OpenAPI document. Load time, before the routes are built.
#pragma once

#include "drom/config/config.hpp"
#include "drom/spi/route_spec.hpp"

namespace drom {

// Appends to spec.routes. Errors go to `diagnostics`.
void expand_rests(ContextSpec& spec, const PropertySource& properties, Diagnostics& diagnostics);

}  // namespace drom
