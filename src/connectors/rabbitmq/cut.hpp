// Interrupts a blocking librabbitmq call by shutting down the socket; the library has no other way.
// Any thread.
#pragma once

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <mutex>

#include "drom/rt/clock.hpp"

namespace drom::rabbitmq {

class Cut {
 public:
  Cut() = default;
  ~Cut() { watch(-1); }
  Cut(const Cut&) = delete;
  Cut& operator=(const Cut&) = delete;

  // Called by the connection's thread with its socket, or -1 when done. Duplicates the descriptor,
  // because the library can close the original at any time and its number can be reused.
  void watch(int socket) {
    const std::lock_guard lock(mutex_);
    if (socket_ >= 0) ::close(socket_);
    socket_ = socket < 0 ? -1 : ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
    if (stopped_) shut();
  }
  // Ends the current connection; reconnecting is allowed.
  void once() {
    const std::lock_guard lock(mutex_);
    shut();
  }
  // Ends the connection permanently: no further address is tried.
  void stop() {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    shut();
  }
  void allow() {
    const std::lock_guard lock(mutex_);
    stopped_ = false;
  }
  bool stopped() const {
    const std::lock_guard lock(mutex_);
    return stopped_;
  }

 private:
  void shut() const {
    if (socket_ >= 0) ::shutdown(socket_, SHUT_RDWR);
  }

  mutable std::mutex mutex_;
  int socket_ = -1;
  bool stopped_ = false;
};

// The time limit for a graceful close.
constexpr milliseconds kGrace{3000};

// Waits for `closing` and cuts the connection after kGrace. Event loop thread.
async<> close_in_time(async<> closing, Cut& cut, Clock& clock);

}  // namespace drom::rabbitmq
