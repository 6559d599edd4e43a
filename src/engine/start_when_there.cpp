#include "engine/start_when_there.hpp"

#include "machines/backoff.hpp"

namespace drom {

async<Result<void>> start_when_there(EngineContext::Hook& hook, Alarm& stop, Log& log) {
  constexpr Backoff kRetry{milliseconds(200), 2, milliseconds(2000)};
  int transient_left = 4;  // a deadlock passes, a full disk does not
  for (int attempt = 1;; ++attempt) {
    Result<void> done = co_await hook.work();
    if (done && attempt > 1) log.info("drom", hook.name + " is there");
    if (done) co_return done;
    // A proxy without a server answers with a code of its own.
    const bool is_known = done.error().reason != ErrorReason::unknown;
    if (is_known && !done.error().retryable()) co_return done;
    if (done.error().kind == ErrorKind::transient && is_known && --transient_left == 0)
      co_return done;
    if (attempt == 1) log.warn("drom", "waiting for " + hook.name + ": " + done.error().message());
    const bool stopped = co_await stop.wait(kRetry.full(attempt));
    if (stopped)
      co_return Error(ErrorKind::cancelled, "stopped while waiting for it: " + done.error().what);
  }
}

}  // namespace drom
