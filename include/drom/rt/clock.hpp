// The only source of time and timers. The real clock runs on the event loop. Tests and `drom test`
// advance a ManualClock, so hours of route time pass in milliseconds. Event loop thread only.
#pragma once

#include <memory>

#include "drom/base/time.hpp"
#include "drom/rt/async.hpp"

namespace drom {

// A timed wait that ring() ends early. One waiter at a time. A ring without a waiter is remembered,
// and the next wait returns immediately.
class Alarm {
 public:
  virtual ~Alarm() = default;
  // True if rung, false on timeout. milliseconds::max() disables the timeout.
  virtual async<bool> wait(milliseconds timeout) = 0;
  virtual void ring() = 0;
};

class Clock {
 public:
  virtual ~Clock() = default;
  virtual WallTime wall() const = 0;
  virtual SteadyTime steady() const = 0;
  // Waits at least this long; returns early only when the awaiting coroutine is cancelled.
  virtual async<> sleep(milliseconds duration) = 0;
  virtual std::unique_ptr<Alarm> make_alarm() = 0;
};

}  // namespace drom
