// Background work of a bean that lasts from the start of the engine to its stop. Load time.
#pragma once

#include "drom/spi/build_context.hpp"
#include "rt/periodic_task.hpp"

namespace drom {

// Runs on the home shard only. Starts after the hooks that are registered so far. At the stop a
// round has `limit` to end.
void run_with_engine(const std::string& title, PeriodicTask::Options options, milliseconds limit,
                     BuildContext& context);
void run_on_each_shard(const std::string& title, PeriodicTask::Options options, milliseconds limit,
                       BuildContext& context);

}  // namespace drom
