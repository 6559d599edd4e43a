// Compiles and runs programs with libjq, in the child process of a Sandbox.
#pragma once

#include "rt/sandbox.hpp"

namespace drom::jq {

// The result of a request is the list of the program's outputs.
// The settings of a request are null, or a sum of these.
inline constexpr int64_t kUnchecked = 1;    // does not look for guesses
inline constexpr int64_t kDirectFirst = 2;  // libjq runs only if the direct evaluator declines

Sandbox::Serve make_interpreter();

// True for libjq 1.6. Any process that has loaded the library can ask.
bool is_old_library();

}  // namespace drom::jq
