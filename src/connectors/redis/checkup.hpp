// What `drom doctor` checks of Redis: the login, and settings by which the server loses data.
#pragma once

#include "connectors/redis/server_options.hpp"

namespace drom::redis {

// Endpoints and beans of one server share the check.
void add_server_check(const Access& access, const Location& where, BuildContext& context);

}  // namespace drom::redis
