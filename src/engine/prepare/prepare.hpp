// Rewrites what the files declare into plain routes for the planner, and makes the beans. Handles
// templates, kamelets, preconditions and id prefixes. Load time, one thread.
#pragma once

#include "engine/engine_properties.hpp"

namespace drom {

class EngineContext;

void prepare(ContextSpec& spec, EngineProperties& properties, EngineContext& context);

}  // namespace drom
