#include "rt/sandbox_parent.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <ctime>
#include <map>
#include <system_error>

#include "base/c_locale.hpp"
#include "base/lazy_library.hpp"
#include "rt/sandbox_child.hpp"

namespace drom::sandbox {
namespace {

constexpr int kParentPatienceMs = 10'000;

struct Order {
  enum class Verb : uint64_t { start, end, drop };
  Verb verb = Verb::drop;
  uint64_t number = 0;
  Sandbox::MakeServe make_serve = nullptr;
  std::array<char, 16> name{};
};

// An order, and room for one descriptor.
struct Packet {
  explicit Packet(Order& order) : part{&order, sizeof order} {
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
  }
  Packet(const Packet&) = delete;

  void enclose(int descriptor) {
    cmsghdr* const head = CMSG_FIRSTHDR(&message);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN(sizeof descriptor);
    std::memcpy(CMSG_DATA(head), &descriptor, sizeof descriptor);
    if (descriptor < 0) message.msg_controllen = 0;
  }
  int enclosed() {
    int descriptor = -1;
    if (cmsghdr* const head = CMSG_FIRSTHDR(&message))
      std::memcpy(&descriptor, CMSG_DATA(head), sizeof descriptor);
    return descriptor;
  }

  iovec part;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr message{};
};

// The status remains SIGKILL if somebody else has reaped the process.
int kill_and_reap(pid_t process) {
  int status = SIGKILL;
  if (waitpid(process, &status, WNOHANG) != 0) return status;
  kill(process, SIGKILL);
  while (waitpid(process, &status, 0) < 0 && errno == EINTR) continue;
  return status;
}

// Other signals stay blocked: SIGTERM reaches the whole group, but the engine needs the children
// until it has drained.
void isolate(int socket) {
  dup2(socket, kSocket);
  closefrom(kSocket + 1);
  const int nowhere = open("/dev/null", O_RDWR);
  for (int standard = 0; standard < kSocket; ++standard) dup2(nowhere, standard);
  sigset_t blocked;
  sigfillset(&blocked);
  for (const int plain : {SIGPROF, SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGCHLD}) {
    std::signal(plain, SIG_DFL);
    sigdelset(&blocked, plain);
  }
  sigprocmask(SIG_SETMASK, &blocked, nullptr);
  prctl(PR_SET_NAME, "drom-scripts");
  prctl(PR_SET_DUMPABLE, 0);  // a core file would hold the engine's secrets
  clearenv();
  setenv("HOME", "/nonexistent", 1);
  setenv("TZ", "UTC0", 1);
  tzset();
}

// Returns the process, or minus errno.
pid_t fork_child(const Order& order, int socket) {
  const std::string name = order.name.data();
  static_cast<void>(load_libraries(name));  // once for all children; the engine reports a failure
  const pid_t child = fork();
  if (child != 0) return child > 0 ? child : -errno;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_NAME, ("drom-" + name).c_str());
  dup2(socket, kSocket);
  close(socket);
  serve_calls(order.make_serve);
}

[[noreturn]] void serve_orders() noexcept {
  const auto reply = [](int status) { send(kSocket, &status, sizeof status, MSG_NOSIGNAL); };
  std::map<uint64_t, pid_t> children;
  reply(0);
  while (true) {
    Order order;
    Packet packet(order);
    const ssize_t count = recvmsg(kSocket, &packet.message, 0);
    if (count < 0 && errno == EINTR) continue;
    if (count != sizeof order) break;
    if (order.verb == Order::Verb::start) {
      const int socket = packet.enclosed();
      children[order.number] = socket < 0 ? -EMFILE : fork_child(order, socket);
      close(socket);
      continue;
    }
    int status = SIGKILL;  // a child of an earlier parent has died with it
    if (const auto child = children.extract(order.number))
      status = child.mapped() < 0 ? child.mapped() : kill_and_reap(child.mapped());
    if (order.verb == Order::Verb::end) reply(status);
  }
  for (const auto& [number, child] : children)
    if (child > 0) kill_and_reap(child);
  _exit(EXIT_SUCCESS);
}

class Parent {
 public:
  // Never destroyed, since an engine can be a static object.
  static Parent& get() {
    static Parent* const parent = [] {
      std::atexit([] { get().retire(); });
      return new Parent();
    }();
    return *parent;
  }

  void prepare() {
    const std::lock_guard lock(mutex_);
    if (!usable()) fork_anew();
  }

  Result<uint64_t> start(const std::string& name, Sandbox::MakeServe make_serve, int socket) {
    const std::lock_guard lock(mutex_);
    Order order{Order::Verb::start, ++children_, make_serve};
    name.copy(order.name.data(), order.name.size() - 1);
    int code = 0;
    for (int forks = 0; !tell(order, socket); ++forks) {
      if (forks == 3) return cannot_start(name, code != 0 ? code : errno);
      code = fork_anew();
    }
    return order.number;
  }

  int end(uint64_t number, Order::Verb verb) {
    const std::lock_guard lock(mutex_);
    if (!tell({verb, number}, -1) || verb == Order::Verb::drop) return SIGKILL;
    return hear().value_or(SIGKILL);
  }

 private:
  void retire() {
    end(0, Order::Verb::end);  // earlier orders are carried out, so no orphan is left
    const std::lock_guard lock(mutex_);
    forget();
  }

  // After a fork of the program, the socket belongs to the other process.
  bool usable() const { return socket_ >= 0 && owner_ == getpid(); }

  bool tell(Order order, int descriptor) const {
    Packet packet(order);
    packet.enclose(descriptor);
    if (!usable()) return false;
    ssize_t count = 0;
    while ((count = sendmsg(socket_, &packet.message, MSG_NOSIGNAL)) < 0 && errno == EINTR)
      continue;
    return count > 0;
  }

  std::optional<int> hear() {
    pollfd one{socket_, POLLIN, 0};
    while (poll(&one, 1, kParentPatienceMs) < 0 && errno == EINTR) continue;
    int status = 0;
    if (recv(socket_, &status, sizeof status, MSG_DONTWAIT) == sizeof status) return status;
    forget();
    return std::nullopt;
  }

  void forget() {
    if (usable()) {
      close(socket_);
      kill_and_reap(process_);
    }
    socket_ = -1;
  }

  // Returns errno. A parent that has inherited a lock of another thread hangs in isolate(), so it
  // does not greet and is replaced.
  int fork_anew() {
    forget();
    std::array<int, 2> ends{};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) return errno;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);  // the engine's handlers must not run in it
    process_ = fork();
    if (process_ == 0) {
      const CLocale locale;
      isolate(ends[1]);
      serve_orders();
    }
    const int code = errno;
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    close(ends[1]);
    if (process_ < 0) {
      close(ends[0]);
      return code;
    }
    socket_ = ends[0];
    owner_ = getpid();
    return hear() ? 0 : ETIMEDOUT;
  }

  std::mutex mutex_;
  int socket_ = -1;
  pid_t process_ = -1;
  pid_t owner_ = -1;
  uint64_t children_ = 0;
};

}  // namespace

void start_parent() { Parent::get().prepare(); }

Result<uint64_t> start_child(const std::string& name, Sandbox::MakeServe make_serve, int socket) {
  return Parent::get().start(name, make_serve, socket);
}

int end_child(uint64_t number) { return Parent::get().end(number, Order::Verb::end); }

void drop_child(uint64_t number) { Parent::get().end(number, Order::Verb::drop); }

Error cannot_start(const std::string& name, int code) {
  return Error(ErrorKind::transient,
               "cannot start the process for " + name + ": " + std::system_category().message(code),
               "check the limits for processes, open files and memory");
}

}  // namespace drom::sandbox
