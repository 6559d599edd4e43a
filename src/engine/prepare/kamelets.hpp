// Replaces kamelet endpoints and steps by the kamelet's own source and steps. No queue lies between
// a kamelet and its route, so acknowledgement, order, transactions and error handling are those of
// one route. Load time, one thread.
#pragma once

#include "engine/prepare/templates.hpp"

namespace drom {

class EngineContext;

void expand_kamelets(ContextSpec& spec, Templates& templates, EngineContext& context);

}  // namespace drom
