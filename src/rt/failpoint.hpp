// Named points at which a test may kill, hang, delay or fail this process: the moments between two
// effects where a crash must lose nothing. A program that installs no hook pays one relaxed load
// per point; `drom run` installs none. drom-chaos (tests/chaos) and the children of `drom prove` do.
// Any thread.
#pragma once

#include <atomic>
#include <string>

#include "drom/base/error.hpp"

namespace drom {

// True: behave as if the next action had failed. Might not return. `subject` is null, or the
// UnitOfWork of a point uow.*, the StepPlace of saga.*, the Database of sql.*, the std::string that
// names what `reach_out` is about to contact or start.
using FailpointHook = bool (*)(const char* name, const void* subject);

// The process's one hook; null means that failpoints do nothing. Set it before threads start.
inline std::atomic<FailpointHook>& failpoint_hook() {
  static constinit std::atomic<FailpointHook> hook{nullptr};
  return hook;
}

inline bool failpoint(const char* name, const void* subject = nullptr) {
  const FailpointHook hook = failpoint_hook().load(std::memory_order_relaxed);
  return hook && hook(name, subject);
}

// The default error of a failing failpoint.
inline Error failpoint_error(const char* name) {
  return Error(ErrorKind::transient, std::string("failed on purpose at ") + name);
}

}  // namespace drom
