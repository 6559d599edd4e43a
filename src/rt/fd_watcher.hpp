// Waits for readiness of a file descriptor that a C library owns (libpq, librdkafka, hiredis),
// without taking ownership. One waiter at a time. Owned by the connection object; event loop
// thread.
#pragma once

#include <cstdint>
#include <memory>

#include "drom/base/time.hpp"
#include "drom/rt/async.hpp"
#include "rt/outside.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {

class FdWatcher {
 public:
  enum class Interest : uint8_t { read, write, read_or_write };
  enum class Event : uint8_t {
    ready,  // call the library; can be spurious
    timeout,
    broken,  // the descriptor cannot be watched
  };

  explicit FdWatcher(boost::asio::io_context& io);
  ~FdWatcher();
  FdWatcher(const FdWatcher&) = delete;
  FdWatcher& operator=(const FdWatcher&) = delete;

  // Watches `fd` from now on. The library must not close it before forget() or assign().
  void assign(int fd);
  void forget();

  // Waits for one of the events of interest, at most `timeout` of real time: sockets ignore virtual
  // clocks. When the awaiting coroutine is cancelled, returns early as `timeout`.
  async<Event> wait(Interest interest, milliseconds timeout);
  // Makes the current or next wait return `timeout`.
  void interrupt();
  // Lets the caller count a wait as a pending reply rather than a wait for notifications.
  Outside& outside();

 private:
  struct State;
  std::shared_ptr<State> state_;  // pending Asio waits keep it alive
};

}  // namespace drom
