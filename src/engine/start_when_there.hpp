// A service that starts beside its database waits for it, as long as nobody stops it. Shard thread.
#pragma once

#include "drom/rt/async.hpp"
#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "engine/context.hpp"

namespace drom {

// Runs the hook until it succeeds, fails for another reason than that nobody is there, or `stop`
// rings: then the error has the kind `cancelled`.
async<Result<void>> start_when_there(EngineContext::Hook& hook, Alarm& stop, Log& log);

}  // namespace drom
