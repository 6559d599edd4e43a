// What limits the rate of a process that has a backlog, for `drom status`.
#pragma once

#include "app/cli/operate/client.hpp"

namespace drom::cli::operate {

// One sentence for each limit that is reached in most readings of a third of a second. `routes` is
// the first reading.
std::vector<std::string> find_bottlenecks(Client& client, const Answer& routes);

}  // namespace drom::cli::operate
