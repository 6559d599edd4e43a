// Makes startup wait for a server, such as a database, that is not up yet. Event loop thread.
#pragma once

#include "drom/rt/async.hpp"
#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "engine/context.hpp"

namespace drom {

// Retries the hook while its server is unreachable, and three times after a transient error.
// If `stop` rings, returns an error of kind `cancelled`.
async<Result<void>> start_when_there(EngineContext::Hook& hook, Alarm& stop, Log& log);

}  // namespace drom
