// The management HTTP server. /health/live, /health/ready, /health/startup, /metrics and /breakers
// (also under /observe as in Camel) need no login and expose no secrets or message data; the admin
// API needs a token. Enabled by a property (read_management_settings). It listens before the first
// route starts, so that startup can be observed. Event loop thread only.
#pragma once

#include "drom/engine/engine.hpp"
#include "net/http/server/server.hpp"

namespace drom {

// Makes the server and drives the shard until it listens. It closes with the engine, which must be
// built and not started. Without `routes_run` the engine never starts: the caller has opened its
// databases, and calls stop_management().
Result<void> serve_management(Engine& engine, http::ServerSettings settings,
                              bool routes_run = true);
async<> stop_management(Engine& engine);

}  // namespace drom
