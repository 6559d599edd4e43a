// What `drom doctor` checks of a port that a route would listen on. Never waits.
#pragma once

#include "spi/checkup.hpp"

namespace drom::net {

// Binds without listening, so no client connects and a process that starts now is not disturbed.
// `setting` names the option for the port.
void check_port(const std::string& host, uint16_t port, const std::string& setting, Findings& out);

}  // namespace drom::net
