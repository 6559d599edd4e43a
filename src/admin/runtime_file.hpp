// The file by which commands find a running process and its token: PID.json in the user's runtime
// directory, readable by that user alone. Any thread.
#pragma once

#include <string>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::admin {

struct LocalEngine {
  int64_t pid = 0;
  std::string name;
  std::string url;  // "http://127.0.0.1:9876"
  std::string token;
  std::string folder;       // its working directory
  std::string certificate;  // the file of its TLS certificate, if any
  int64_t started_ms = 0;
};

// Returns the path.
Result<std::string> write_runtime_file(const LocalEngine& engine);
// Those of this user whose process still runs, by pid. Removes the files of the others.
std::vector<LocalEngine> local_engines();

}  // namespace drom::admin
