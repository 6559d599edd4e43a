// One process of a trial: it loads the routes, goes on with the test where the journal stands, waits
// until all is quiet and records what is stored. The fault of the trial can kill it.
#pragma once

#include "prove/trial.hpp"

namespace drom::prove {

// For a forked process, which ends here.
[[noreturn]] void live(const Trial& trial);

}  // namespace drom::prove
