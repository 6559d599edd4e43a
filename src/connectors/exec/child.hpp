// Runs a program to its end without blocking the event loop. It gets no shell, no terminal, and
// none of this process's environment, descriptors or signal settings. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom::exec {

struct Command {
  std::vector<std::string> arguments;    // the first is the absolute path of the program
  std::vector<std::string> environment;  // NAME=value
  std::string folder;                    // empty: that of this process
  milliseconds timeout{0};
  size_t output_bytes_max = 0;  // for each of the two outputs
};

struct Ended {
  int code = 0;
  std::string out, err;
};

// However the call ends, also by cancellation, the program's process group is killed. Errors:
// timeout, rejected (too much output), transient (a signal), denied (it cannot be started).
async<Result<Ended>> run_child(const Command& command, std::string_view input, Shard shard);

}  // namespace drom::exec
