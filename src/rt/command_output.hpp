// Runs a program without a shell and returns its standard output. Blocks; for load time.
#pragma once

#include <string>
#include <vector>

#include "drom/base/error.hpp"
#include "drom/base/time.hpp"

namespace drom {

// Fails unless the program exits with 0 within the limits. Errors never contain its output.
Result<std::string> command_output(std::vector<std::string> words, milliseconds timeout,
                                   size_t bytes_max);

}  // namespace drom
