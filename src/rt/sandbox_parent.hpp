// The process `drom-scripts`, which forks the children of all sandboxes. It is forked when the first
// script is loaded, so children inherit neither the memory nor the locks of a running engine. It
// ends with this process, and its children with it. Any thread.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::sandbox {

// Starts it while the engine is small and has no threads. A failure shows in start_child().
void start_parent();

// Orders a child that serves `socket`, and returns its number without waiting for it.
Result<uint64_t> start_child(const std::string& name, Sandbox::MakeServe make_serve, int socket);

// Kills the child, unless it has ended. Returns its wait status, or minus the errno of its fork.
int end_child(uint64_t number);
// The same without waiting.
void drop_child(uint64_t number);

Error cannot_start(const std::string& name, int code);

}  // namespace drom::sandbox
