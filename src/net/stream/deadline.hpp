// Deadlines of connections. One coarse sweep serves all deadlines of a server or a client, so that
// arming one costs neither a timer nor a clock reading; it fires up to two periods late, never
// early. Shard thread only.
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
  // Until off() it fires after `total` at the latest, whatever in() and pause() say.
  void within(milliseconds total);
  // Switches it off; what was left, for an in() that goes on where this stopped. Coarse.
  milliseconds pause();

 private:
  friend class Sweep;
  std::shared_ptr<Sweep::State> state_;
  std::function<void()> expired_;
  SteadyTime at_ = SteadyTime::max();
  SteadyTime last_ = SteadyTime::max();
  size_t place_ = 0;  // in State::deadlines
};

// How long a connection waits for the other side. What else takes its time, a source or a disk,
// does not count; and when as much has moved as is worth another timeout, it begins anew.
class Patience {
 public:
  explicit Patience(Deadline& deadline) : deadline_(deadline) {}
  // `total`: for everything until end(); max: no limit.
  void begin(milliseconds timeout, milliseconds total);
  // Without a total from here on.
  void renew();
  void end() { deadline_.off(); }
  void moved(size_t bytes);
  // While somebody holds it, it does not run. Each hold() has its go_on(), or is ended by begin().
  void hold();
  void go_on();

 private:
  Deadline& deadline_;
  milliseconds timeout_{};
  milliseconds left_{};  // while it is held
  size_t moved_ = 0;
  int holds_ = 0;
};

}  // namespace drom::http
