// Runs a program without blocking the event loop. It gets no shell, no terminal, and
// none of this process's environment, descriptors or signal settings. Event loop thread only.
#pragma once

#include <sys/wait.h>

#include "drom/spi/build_context.hpp"
#include "machines/backoff.hpp"
#include "rt/files/posix.hpp"

namespace drom::exec {

struct Command {
  std::vector<std::string> arguments;    // the first is the absolute path of the program
  std::vector<std::string> environment;  // NAME=value
  std::string folder;                    // empty: that of this process
  milliseconds timeout{0};
  size_t output_bytes_max = 0;  // for each of the two outputs
};

// Only standard output wakes the caller. The exit is polled for, because SIGCHLD belongs to the
// application and containers often forbid pidfd_open.
inline constexpr Backoff kExitPoll{milliseconds(1), 2, milliseconds(20)};

// This process keeps both ends open, so the reading end is ready only with data, and a write
// raises no SIGPIPE.
struct Pipe {
  // The end `ours` never blocks.
  bool open(file::Fd Pipe::* ours);
  // False if `text` has grown beyond `max`.
  bool drain(std::string& text, size_t max) const;

  file::Fd reading, writing;
};

// Its process group is killed with this object.
class Child {
 public:
  Child() = default;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  ~Child();

  // Errors: denied, transient.
  Result<void> start(const Command& command, const file::Fd& in);
  // si_pid is 0 while the program runs.
  Result<siginfo_t> status();

  Pipe out, err;

 private:
  pid_t pid_ = 0;
};

struct Ended {
  int code = 0;
  std::string out, err;
};

// Runs it to its end. However the call ends, also by cancellation, the program's process group is killed. Errors:
// timeout, rejected (too much output), transient (a signal), denied (it cannot be started).
async<Result<Ended>> run_child(const Command& command, std::string_view input, Shard shard);

}  // namespace drom::exec
