// Reports the `camel.*` settings that nothing has read: a warning, or an error if the setting asks
// for a login or TLS. Load time, after the routes are built.
#pragma once

#include "engine/engine_properties.hpp"

namespace drom {

class EngineContext;

void check_settings(ContextSpec& spec, const EngineProperties& properties, EngineContext& context);

}  // namespace drom
