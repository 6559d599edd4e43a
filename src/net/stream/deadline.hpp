// Deadlines of connections. One coarse sweep serves all deadlines of a server or a client, so that
// arming one costs neither a timer nor a clock reading; it fires up to two periods late, never
// early. Event loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "drom/base/time.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {
class Clock;
}

namespace drom::http {

class Deadline;

// Runs while there are deadlines, so that an engine without connections has no timer at all.
class Sweep {
 public:
  // `io` and `clock` outlive the last deadline.
  Sweep(boost::asio::io_context& io, Clock& clock, milliseconds period);
  Sweep(const Sweep&) = delete;
  Sweep& operator=(const Sweep&) = delete;
  ~Sweep();
  bool running() const;

 private:
  friend class Deadline;
  struct State;
  std::shared_ptr<State> state_;
};

class Deadline {
 public:
  // `expired` may destroy this object.
  Deadline(Sweep& sweep, std::function<void()> expired);
  Deadline(const Deadline&) = delete;
  Deadline& operator=(const Deadline&) = delete;
  ~Deadline();

  void in(milliseconds duration);
  void off();
  // Until off() it fires after `total` at the latest, regardless of in() and pause().
  void within(milliseconds total);
  // Disarms the deadline. Returns the approximate remaining time, to resume with in().
  milliseconds pause();

 private:
  friend class Sweep;
  std::shared_ptr<Sweep::State> state_;
  std::function<void()> expired_;
  SteadyTime at_ = SteadyTime::max();
  SteadyTime last_ = SteadyTime::max();
  size_t place_ = 0;  // in State::deadlines
};

// A connection's timeout for its peer. Time spent waiting for a source or a disk does not count.
// The timeout restarts when enough data has been transferred.
class Patience {
 public:
  explicit Patience(Deadline& deadline) : deadline_(deadline) {}
  // `total`: for everything until end(); max: no limit.
  void begin(milliseconds timeout, milliseconds total);
  // Restarts the timeout and removes the total limit.
  void renew();
  void end() { deadline_.off(); }
  void moved(size_t bytes);
  // Pauses the timeout until each hold() is matched by go_on(), or until begin().
  void hold();
  void go_on();

 private:
  Deadline& deadline_;
  milliseconds timeout_{};
  milliseconds left_{};  // remaining time while paused
  size_t moved_ = 0;
  int holds_ = 0;
};

}  // namespace drom::http
