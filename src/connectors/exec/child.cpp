#include "connectors/exec/child.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <csignal>

#include "rt/command_output.hpp"
#include "rt/fd_watcher.hpp"
#include "rt/real_clock.hpp"

namespace drom::exec {
namespace {

using file::Fd;
using file::io_error;

// A file in memory cannot fill up or break, whether the program reads it or not.
Result<void> start_with(std::string_view input, const Command& command, Child& child) {
  const std::string& program = command.arguments.front();
  const Fd in(::memfd_create("input", MFD_CLOEXEC));
  if (!in) return io_error(errno, "start", program);
  if (Result<void> written = file::write_all(in.get(), input, program); !written) return written;
  ::lseek(in.get(), 0, SEEK_SET);
  return child.start(command, in);
}

}  // namespace

bool Pipe::open(Fd Pipe::* ours) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return false;
  reading = Fd(ends[0]);
  writing = Fd(ends[1]);
  return ::fcntl((this->*ours).get(), F_SETFL, O_NONBLOCK) == 0;
}

bool Pipe::drain(std::string& text, size_t max) const {
  char block[16 * 1024];
  while (text.size() <= max) {
    const ssize_t got = ::read(reading.get(), block, sizeof block);
    if (got > 0) text.append(block, static_cast<size_t>(got));
    if (got < ssize_t{sizeof block}) break;
  }
  return text.size() <= max;
}

// The child is reaped only here, so its id cannot have passed to another process.
Child::~Child() {
  if (pid_ <= 0) return;
  ::kill(-pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

Result<void> Child::start(const Command& command, const Fd& in) {
  const std::string& program = command.arguments.front();
  if (!out.open(&Pipe::reading) || !err.open(&Pipe::reading))
    return io_error(errno, "start", program);
  const int code = spawn(pid_, command.arguments, {in.get(), out.writing.get(), err.writing.get()},
                         &command.environment, command.folder);
  if (code == 0) return {};
  pid_ = 0;
  Error error = io_error(code, "start", program);
  error.kind = code == EAGAIN || code == ENOMEM ? ErrorKind::transient : ErrorKind::denied;
  error.hint = "the program must be executable, a script needs #!, and workingDir must exist";
  return error;
}

Result<siginfo_t> Child::status() {
  siginfo_t info{};
  if (::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT) == 0)
    return info;
  pid_ = 0;
  return Error(ErrorKind::denied, "the exit value of a program was lost",
               "this process must not ignore SIGCHLD or reap children that it did not start");
}

async<Result<Ended>> run_child(const Command& command, std::string_view input, Shard shard) {
  const std::string& program = command.arguments.front();
  Child child;
  Result<void> started = start_with(input, command, child);
  if (!started) co_return std::move(started.error());
  FdWatcher watcher(shard.io);
  watcher.assign(child.out.reading.get());
  const Counted awaited(watcher.outside().answers);
  const std::unique_ptr<Clock> clock = make_real_clock(shard.io);  // programs ignore virtual time
  const SteadyTime deadline = clock->steady() + command.timeout;
  const size_t max = command.output_bytes_max;
  Ended ended;
  for (milliseconds pause = kExitPoll.initial;; pause = kExitPoll.after(pause)) {
    const Result<siginfo_t> status = child.status();  // first, so that no output follows the drain
    if (!status) co_return status.error();
    const size_t before = ended.out.size() + ended.err.size();
    if (!child.out.drain(ended.out, max) || !child.err.drain(ended.err, max))
      co_return Error(ErrorKind::rejected,
                      program + " wrote more than " + std::to_string(max) + " bytes",
                      "raise maxOutputSize");
    if (status->si_pid != 0) {
      ended.code = status->si_status;
      if (status->si_code == CLD_EXITED) co_return ended;
      co_return Error(ErrorKind::transient,
                      program + " was ended by signal " + std::to_string(ended.code));
    }
    if (clock->steady() >= deadline)
      co_return Error(ErrorKind::timeout,
                      program + " was killed after " + to_string(command.timeout), "raise timeout");
    if (ended.out.size() + ended.err.size() > before) pause = kExitPoll.initial;
    const FdWatcher::Event event = co_await watcher.wait(FdWatcher::Interest::read, pause);
    if (event == FdWatcher::Event::broken) co_await clock->sleep(pause);
  }
}

}  // namespace drom::exec
