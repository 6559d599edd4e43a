// The servers of an engine: which start hooks open a port, and the listen addresses for the startup
// log line. Each server adds its address once it has started. Event loop thread only.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace drom {

struct Listening {
  // By name. They run after all other hooks, or a request could come before its route runs.
  std::set<std::string> hooks;
  std::vector<std::string> servers;  // "http listening on http://127.0.0.1:8080"
};

}  // namespace drom
