// timer: starts a route at intervals of the engine's clock. Ticks that come while the route is
// still busy are merged into one.
#pragma once

namespace drom {

class Registry;

void register_timer_connector(Registry& registry);

}  // namespace drom
