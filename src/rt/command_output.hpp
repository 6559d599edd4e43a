// Runs programs without a shell. Any thread.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/base/time.hpp"

namespace drom {

// The child leads a session, so that its children can be ended with it. A stream of -1 is /dev/null.
// Without `environment` it has ours. Returns an errno.
int spawn(pid_t& child, const std::vector<std::string>& words, std::array<int, 3> streams,
          const std::vector<std::string>* environment = nullptr, const std::string& folder = {});

// Blocks; for load time. Fails unless the program exits with 0 within the limits. Errors never contain its output.
Result<std::string> command_output(std::vector<std::string> words, milliseconds timeout,
                                   size_t bytes_max);

}  // namespace drom
