// Finds the sends after which a step reads the body, and the actions of sagas. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// Call it before the routes are built.
void find_read_replies(const std::vector<RouteSpec>& routes, BuildContext& context);
// For the `to` or `toD` whose URI is written at `where`.
bool is_reply_read(const Location& where, BuildContext& context);

}  // namespace drom
