// Finds the sends after which a step reads the body, and the actions of sagas. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

enum class ReplyUse : uint8_t {
  none,
  shown,  // only by steps such as `log`, which are no reason to ask for a reply
  read,
};

// Call it before the routes are built.
void find_read_replies(const std::vector<RouteSpec>& routes, BuildContext& context);
// For the `to` or `toD` whose URI is written at `where`.
ReplyUse reply_use(const Location& where, BuildContext& context);

}  // namespace drom
