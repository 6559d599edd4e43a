// The management HTTP server: /health/live, /health/ready, /health/startup, /metrics and /breakers,
// also under /observe as in Camel. Enabled by a property (read_management_settings). It listens before the
// first route starts, so that startup can be observed. Exposes no secrets or message data. Event
// loop thread only.
#pragma once

#include "drom/engine/engine.hpp"
#include "net/http/server/server.hpp"

namespace drom {

// Makes the server and drives the shard until it listens. It closes with the engine, which must be
// built and not started.
Result<void> serve_management(Engine& engine, http::ServerSettings settings);

}  // namespace drom
