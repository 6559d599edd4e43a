// log: writes messages or throughput to the engine's log. Values with secret names are masked.
#pragma once

namespace drom {

class Registry;

// Not register_log: that is the log step.
void register_log_connector(Registry& registry);

}  // namespace drom
