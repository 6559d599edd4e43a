// The lanes on which the blocking code of a program runs. They belong to the caller's event loop, and
// start when they are needed.
#pragma once

#include <functional>

#include "drom/rt/async.hpp"

namespace drom {

// Throws what `work` throws. Event loop thread only.
async<> run_on_worker(const std::function<void()>& work);

enum class ThreadRole : uint8_t { foreign, event_loop, worker };
// Of the calling thread. The threads that the engine starts set theirs.
ThreadRole& thread_role();
// Tells the threads of one embedded engine from those of another; null for all other threads.
const void*& thread_owner();

}  // namespace drom
