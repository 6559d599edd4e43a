// An attachment of a message that runs alone because the process has died during its earlier runs
// (machines/crash_verdict.hpp). While it only waits for a target, the end of the process does not
// count against it. Event loop thread only.
#pragma once

#include <functional>

#include "drom/model/exchange.hpp"
#include "drom/rt/clock.hpp"

namespace drom {

struct CrashSuspect {
  // Stores whether a crash from now on counts.
  std::function<async<>(bool counts)> note;
};

// Runs a send. It counts as waiting after a second, unless the process needs more and more memory.
async<> send_as_suspect(std::shared_ptr<const CrashSuspect> suspect, async<> work, Clock& clock);

}  // namespace drom
