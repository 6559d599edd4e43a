// Sets the clocks of a trial so that a day ends between its kill and its restart. Event loop thread.
#pragma once

#include "prove/trial.hpp"

namespace drom {
class Engine;
}

namespace drom::prove {

inline constexpr milliseconds kDowntime{10'000};

// For an engine whose clock has not moved: how far to advance it before the trial begins.
milliseconds shift_to_midnight(const Trial& trial, Engine& engine);

}  // namespace drom::prove
