// Runs the test of a scenario as `drom test` does, but with models for all that it does not mock.
#pragma once

#include "prove/trial.hpp"

namespace drom::prove {

// Records each expectation that fails. For a forked process, which ends here.
[[noreturn]] void check_expectations(const Trial& trial);

}  // namespace drom::prove
