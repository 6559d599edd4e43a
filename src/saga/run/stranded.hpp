// Reports the open sagas that no process runs, as after a rename. Event loop thread only.
#pragma once

#include "saga/run/node.hpp"

namespace drom::saga {

// For sagas of the node's own service whose name these routes lack.
void report_undefined(const Node& node, const std::string& name, int64_t count);

// Logs one warning for each other service that has open sagas and no live process. It waits for the
// lease of a process that may have died, and ends when `stop` rings.
async<> report_stranded_services(Node& node, Alarm& stop);

}  // namespace drom::saga
