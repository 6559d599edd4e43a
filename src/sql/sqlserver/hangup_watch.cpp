#include "sql/sqlserver/hangup_watch.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <condition_variable>
#include <mutex>

namespace drom::sql {
namespace {

// For the driver to read the server's last answer, which a reset discards.
constexpr std::chrono::milliseconds kLastAnswerWait{250};

void reset_after_hangup(const std::stop_token& stop, int socket) {
  pollfd hangup{.fd = socket, .events = POLLRDHUP, .revents = 0};
  while (::poll(&hangup, 1, -1) < 0)
    if (errno != EINTR) return;
  std::mutex mutex;
  std::unique_lock lock(mutex);
  std::condition_variable_any().wait_for(lock, stop, kLastAnswerWait, [] { return false; });
  if (!stop.stop_requested()) reset_connection(socket);
}

}  // namespace

// shutdown() alone leaves no error on the socket.
void reset_connection(int socket) {
  const sockaddr nowhere{.sa_family = AF_UNSPEC, .sa_data = {}};
  if (::connect(socket, &nowhere, sizeof nowhere) != 0) ::shutdown(socket, SHUT_RDWR);
}

HangupWatch::HangupWatch(int socket) : socket_(socket), thread_(reset_after_hangup, socket) {}

HangupWatch::~HangupWatch() {
  thread_.request_stop();
  ::shutdown(socket_, SHUT_RDWR);
}

}  // namespace drom::sql
