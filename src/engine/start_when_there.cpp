#include "engine/start_when_there.hpp"

#include <algorithm>

namespace drom {

async<Result<void>> start_when_there(EngineContext::Hook& hook, Alarm& stop, Log& log) {
  constexpr milliseconds kPauseMax{2000};
  milliseconds pause{100};
  int transient_left = 4;  // a deadlock passes, a full disk does not
  for (bool first = true;; first = false) {
    Result<void> done = co_await hook.work();
    if (done && !first) log.info("drom", hook.name + " is there");
    if (done || !done.error().retryable()) co_return done;
    if (done.error().kind == ErrorKind::transient && --transient_left == 0) co_return done;
    if (first) log.warn("drom", "waiting for " + hook.name + ": " + done.error().message());
    pause = std::min(pause * 2, kPauseMax);
    const bool stopped = co_await stop.wait(pause);
    if (stopped) co_return Error(ErrorKind::cancelled, "stopped while waiting for it");
  }
}

}  // namespace drom
