#include "connectors/exec/worker.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include "base/text.hpp"
#include "base/utf8.hpp"

namespace drom::exec {
namespace {

constexpr size_t kComplaintBytes = 2000;
constexpr size_t kLoggedBytes = size_t{64} << 10;  // at once

}  // namespace

Result<void> Worker::start() {
  if (!in_.open(&Pipe::writing)) return file::io_error(errno, "start", command_.arguments.front());
  if (Result<void> started = child_.start(command_, in_.reading); !started) return started;
  readable_.assign(child_.out.reading.get());
  return {};
}

void Worker::dismiss() {
  writable_.forget();
  in_.writing.reset();
}

bool Worker::runs() {
  const Result<siginfo_t> status = child_.status();
  return status && status->si_pid == 0;
}

void Worker::pass_on_complaint(Scope& scope) {
  std::string text;
  child_.err.drain(text, kLoggedBytes);
  if (text.empty()) return;
  scope.log.warn(scope.route, command_.arguments.front() + ": " + valid_utf8(trim(text, "\r\n")));
  complaint_ += text;
  complaint_.erase(0, complaint_.size() - std::min(complaint_.size(), kComplaintBytes));
}

Error Worker::end_error(const siginfo_t& status, size_t written) {
  int unread = 0;
  ::ioctl(in_.reading.get(), FIONREAD, &unread);
  retired_ = answered_ && static_cast<size_t>(unread) == written;
  return {ErrorKind::transient,
          "the worker " + command_.arguments.front() +
              (status.si_code == CLD_EXITED ? " ended with the exit value " : " got signal ") +
              std::to_string(status.si_status),
          "a worker reads lines until its input ends"};
}

async<Result<std::string>> Worker::ask(std::string_view line, Scope& scope) {
  using enum FdWatcher::Event;
  const std::string& program = command_.arguments.front();
  const Counted awaited(readable_.outside().answers);
  const SteadyTime deadline = clock_.steady() + command_.timeout;
  complaint_.clear();
  std::string output;
  size_t written = 0;
  for (milliseconds pause = kExitPoll.maximum;;) {
    if (written < line.size()) {
      const ssize_t count = ::write(in_.writing.get(), &line[written], line.size() - written);
      written += static_cast<size_t>(std::max<ssize_t>(count, 0));
      if (written < line.size()) writable_.assign(in_.writing.get());
    }
    FdWatcher& watcher = written < line.size() ? writable_ : readable_;
    const FdWatcher::Event event = co_await watcher.wait(
        written < line.size() ? FdWatcher::Interest::write : FdWatcher::Interest::read, pause);
    if (event == broken) co_await clock_.sleep(pause);
    writable_.forget();
    // The status comes first, so that no output follows the drain.
    const Result<siginfo_t> status = event == ready ? siginfo_t{} : child_.status();
    if (!status) co_return status.error();
    const size_t searched = output.size();
    const bool fits = child_.out.drain(output, command_.output_bytes_max);
    pass_on_complaint(scope);
    if (!fits)
      co_return Error(ErrorKind::rejected,
                      "the worker " + program + " wrote more than " +
                          counted(command_.output_bytes_max, "byte"),
                      "raise maxOutputSize");
    if (output.find('\n', searched) != kNone) {
      answered_ = true;
      co_return output;
    }
    if (status->si_pid != 0) co_return end_error(*status, written);
    if (clock_.steady() >= deadline)
      co_return Error(ErrorKind::timeout,
                      "the worker " + program + " was killed after " + to_string(command_.timeout),
                      "it must flush each answer; else raise timeout");
    if (!complaint_.empty()) pause = kExitPoll.initial;  // it can be blocked on that output
  }
}

}  // namespace drom::exec
