// Compiles and runs programs with libjq, in the child process of a Sandbox.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::jq {

// The result of a request is the list of the program's outputs.
Sandbox::Serve make_interpreter();

}  // namespace drom::jq
