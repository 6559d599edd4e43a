// Lets coroutines wait for the permits of a Limiter. Event loop thread only.
#pragma once

#include <memory>

#include "drom/rt/clock.hpp"
#include "machines/limiter.hpp"

namespace drom {

class Gate {
 public:
  // Holds a permit that was taken from a gate without a period, and returns it once.
  class Permit {
   public:
    explicit Permit(std::shared_ptr<Gate> gate) : gate_(std::move(gate)) {}
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;
    ~Permit() { release(); }
    void release();

   private:
    std::shared_ptr<Gate> gate_;
  };

  Gate(Clock& clock, size_t limit, milliseconds period) : clock_(clock), limiter_(limit, period) {}

  bool try_enter() { return limiter_.take(clock_.steady()); }
  bool try_enter(SteadyTime now) { return limiter_.take(now); }
  void leave();  // returns a permit that no Permit holds
  // False: no permit within `timeout`, which can be max(). The caller keeps the gate alive.
  async<bool> enter(milliseconds timeout);
  void set_limit(size_t limit);

  size_t limit() const { return limiter_.limit(); }
  size_t waiting() const { return limiter_.waiting(); }
  size_t taken() { return limiter_.taken(clock_.steady()); }
  milliseconds time_left() { return limiter_.time_left(clock_.steady()); }

 private:
  void wake_first();

  Clock& clock_;
  Limiter<Alarm*> limiter_;
};

}  // namespace drom
