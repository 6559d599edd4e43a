// Compiles and runs Lua, in the child process of a Sandbox. Each request gets a new Lua state, so
// nothing passes from one message to the next.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::lua {

// The settings of a request are its budget of steps; its input is true for the step `script`. The
// result is that of Run::execute().
Sandbox::Serve make_interpreter();

}  // namespace drom::lua
