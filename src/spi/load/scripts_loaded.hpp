// Tells the planner whether a route has a script, however deep in an expression. Load time.
#pragma once

#include <cstddef>

namespace drom {

// How many scripts that can need a child process this thread has compiled.
inline size_t& scripts_loaded() {
  thread_local size_t count = 0;
  return count;
}

}  // namespace drom
