#include "rt/sandbox.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <system_error>

#include "base/value_wire.hpp"

namespace drom {
namespace {

constexpr int kChildSocket = 3;
constexpr int kForever = -1;

// A message is its size and a value. The two sides take turns, so a read never sees the next one.
// The child sends [result], [null, what, hint] or [subject, name].
struct Channel {
  int socket;
  int patience_ms;

  bool ready(short event) const {
    pollfd one{socket, event, 0};
    int count = 0;
    while ((count = poll(&one, 1, patience_ms)) < 0 && errno == EINTR) continue;
    return count > 0;
  }

  bool write(const Value& value) const {
    std::string bytes(sizeof(size_t), '\0');
    append_wire(bytes, value);
    const size_t size = bytes.size();
    std::memcpy(bytes.data(), &size, sizeof size);
    for (size_t at = 0; at < size;) {
      const ssize_t count = send(socket, &bytes[at], size - at, MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count < 0 && (errno != EAGAIN || !ready(POLLOUT))) return false;
      if (count > 0) at += count;
    }
    return true;
  }

  std::optional<Value> read() const {
    std::string bytes;
    std::array<char, 32 * 1024> block;
    for (size_t size = sizeof size; bytes.size() < size;) {
      const ssize_t count = ready(POLLIN) ? recv(socket, block.data(), block.size(), 0) : 0;
      if (count <= 0) return std::nullopt;
      bytes.append(block.data(), count);
      if (bytes.size() >= sizeof size) std::memcpy(&size, bytes.data(), sizeof size);
    }
    return read_wire(std::string_view(bytes).substr(sizeof(size_t)));
  }
};

rlim_t mapped_bytes() {
  std::array<char, 32> pages{};
  const int file = open("/proc/self/statm", O_RDONLY);
  if (read(file, pages.data(), pages.size() - 1) <= 0) _exit(EXIT_SUCCESS);
  close(file);
  return std::strtoull(pages.data(), nullptr, 10) * getpagesize();
}

// Other signals stay blocked: SIGTERM reaches the whole group, but the engine needs the child until
// it has drained. The child exits when the socket closes.
void isolate(int socket, const std::string& name) {
  dup2(socket, kChildSocket);
  closefrom(kChildSocket + 1);
  const int nowhere = open("/dev/null", O_RDWR);
  for (int standard = 0; standard < kChildSocket; ++standard) dup2(nowhere, standard);
  sigset_t blocked;
  sigfillset(&blocked);
  for (const int fatal : {SIGPROF, SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) {
    std::signal(fatal, SIG_DFL);
    sigdelset(&blocked, fatal);
  }
  sigprocmask(SIG_SETMASK, &blocked, nullptr);
  prctl(PR_SET_NAME, ("drom-" + name).c_str());
  prctl(PR_SET_DUMPABLE, 0);  // a core file would hold the engine's secrets
  clearenv();
  setenv("HOME", "/nonexistent", 1);
  setenv("TZ", "UTC0", 1);
  std::set_new_handler([] { Sandbox::exceed(Sandbox::Budget::memory); });
}

void set_timer(int64_t cpu_ms) {
  const itimerval timer{{}, {cpu_ms / 1000, cpu_ms % 1000 * 1000}};
  setitimer(ITIMER_PROF, &timer, nullptr);
}

[[noreturn]] void serve_calls(const Sandbox::Serve& serve) noexcept {
  const Channel parent{kChildSocket, kForever};
  const auto next = [&] {
    std::optional<Value> message = parent.read();
    if (!message) _exit(EXIT_FAILURE);
    return std::move(*message);
  };
  const Sandbox::Ask ask = [&](std::string_view subject, std::string_view name) {
    parent.write(List{subject, name});
    return next();
  };
  const rlim_t inherited = mapped_bytes();
  rlimit idle{};
  getrlimit(RLIMIT_AS, &idle);
  while (true) {
    const Value message = next();
    const List& call = *message.as_list();
    const rlimit busy{std::min(inherited + *call[2].as_int(), idle.rlim_cur), idle.rlim_max};
    setrlimit(RLIMIT_AS, &busy);
    set_timer(*call[1].as_int());
    const Result<Value> result = serve(*call[0].as_list(), ask);
    set_timer(0);
    parent.write(result ? List{*result} : List{Value(), result.error().what, result.error().hint});
    setrlimit(RLIMIT_AS, &idle);
  }
}

}  // namespace

void Sandbox::exceed(Budget budget) { _exit(static_cast<int>(budget)); }

Result<void> Sandbox::start_child() {
  const auto refused = [&](int code) {
    return Error(
        ErrorKind::transient,
        "cannot start the process for " + name_ + ": " + std::system_category().message(code),
        "check the limits for processes, open files and memory");
  };
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return refused(errno);
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);  // the engine's handlers must not run in the child
  child_ = fork();
  if (child_ == 0) {
    isolate(ends[1], name_);
    serve_calls(serve_);
  }
  const int code = errno;
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  close(ends[1]);
  socket_ = ends[0];
  if (child_ > 0) return {};
  end_child();
  return refused(code);
}

int Sandbox::end_child() {
  int status = SIGABRT;  // remains if the program ignores SIGCHLD
  if (child_ > 0 && waitpid(child_, &status, WNOHANG) == 0) {
    kill(child_, SIGKILL);
    while (waitpid(child_, &status, 0) < 0 && errno == EINTR) continue;
  }
  if (socket_ >= 0) close(socket_);
  child_ = socket_ = -1;
  return status;
}

Error Sandbox::failure(int status, const Limits& limits) const {
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  const int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  const auto needs = [&](const std::string& what, const std::string& option) {
    return Error(ErrorKind::data, name_ + " needs " + what,
                 "look for an endless loop or a huge number, or raise " + option);
  };
  Error out(ErrorKind::data, "the library of " + name_ + " crashed on this input",
            "check the types and sizes of the values that its functions get");
  if (signal == SIGPROF)
    out = needs("more than " + std::to_string(limits.cpu_time.count()) + " ms of processor time",
                "maxCpuTime");
  if (code == static_cast<int>(Budget::memory))
    out = needs("more than " + std::to_string(limits.memory_bytes >> 20) + " MiB of memory",
                "maxMemory");
  if (code == static_cast<int>(Budget::steps)) out = needs("too many steps", "maxSteps");
  if (code == EXIT_SUCCESS)
    out = Error(ErrorKind::transient, name_ + " cannot measure its memory", "mount /proc");
  if (signal == SIGKILL)
    out = Error(ErrorKind::transient, "the process for " + name_ + " was killed or did not answer",
                "keep maxMemory below the memory of the machine or container");
  out.type = kAborted;
  return out;
}

Result<Value> Sandbox::call(List request, const Limits& limits, const Ask& answer) {
  const std::lock_guard lock(mutex_);
  const Value call = List{std::move(request), limits.cpu_time.count(), limits.memory_bytes};
  // The patience only ends a child that gets no processor time, such as a stopped one.
  Channel child{socket_, static_cast<int>(30'000 + 20 * limits.cpu_time.count())};
  if (child_ < 0 || !child.write(call)) {
    end_child();
    if (Result<void> started = start_child(); !started) return started.error();
    child.socket = socket_;
    child.write(call);  // the read below notices a failure
  }
  while (std::optional<Value> message = child.read()) {
    if (!message->is_list()) break;
    List& parts = message->list();
    if (parts.size() == 1) return std::move(parts[0]);
    if (parts.size() == 3) return Error(ErrorKind::data, parts[1].to_text(), parts[2].to_text());
    if (parts.size() != 2 || !child.write(answer(parts[0].raw(), parts[1].raw()))) break;
  }
  return failure(end_child(), limits);
}

}  // namespace drom
