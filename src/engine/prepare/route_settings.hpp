// The settings of Camel that add routes, leave them out or keep them from starting. Load time.
#pragma once

#include "drom/spi/build_context.hpp"
#include "engine/engine_properties.hpp"

namespace drom {

// camel.route-template[ID].template-id, and a setting beside it for each parameter.
void add_templated_routes_of_settings(ContextSpec& spec, const EngineProperties& properties,
                                      BuildContext& context);

// camel.main.routeFilterIncludePattern and its relatives.
void select_routes(ContextSpec& spec, BuildContext& context);

}  // namespace drom
