// Which routes work in transactions. Load time, pure.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// The route has a `transacted` block, or calls a route of the context (direct) that has one.
bool has_unit(const RouteSpec& route, const ContextSpec& context, const Registry& registry);
// The same search for a streaming split.
bool splits_streams(const RouteSpec& route, const ContextSpec& context, const Registry& registry);

}  // namespace drom
