// The listen addresses of an engine's servers, for the startup log line. Each server adds its own
// once it has started. Event loop thread only.
#pragma once

#include <string>
#include <vector>

namespace drom {

struct Listening {
  std::vector<std::string> servers;  // "http listening on http://127.0.0.1:8080"
};

}  // namespace drom
