// A semaphore for coroutines: they get the permits of a Limiter in the order of their arrival.
// Event loop thread only.
#pragma once

#include <memory>

#include "drom/rt/clock.hpp"
#include "machines/limiter.hpp"

namespace drom {

class Gate : public std::enable_shared_from_this<Gate> {
 public:
  // Holds a permit that was taken from a gate without a period, and returns it once.
  class Permit {
   public:
    explicit Permit(std::shared_ptr<Gate> gate) : gate_(std::move(gate)) {}
    Permit(Permit&&) noexcept = default;
    ~Permit() { release(); }
    explicit operator bool() const { return gate_ != nullptr; }
    void release();

   private:
    std::shared_ptr<Gate> gate_;
  };

  // Stands in the gate's line until it is destroyed, for a caller that waits in several lines at
  // once. `alarm` rings when the place has become the first. The caller keeps the gate alive.
  class Place {
   public:
    Place(Gate& gate, Alarm& alarm) : gate_(gate), at_(gate.limiter_.line_up(&alarm)) {}
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place();
    bool first() const { return gate_.limiter_.first() == &*at_; }

   private:
    friend class Gate;
    Gate& gate_;
    Limiter<Alarm*>::Place at_;
  };

  explicit Gate(Clock& clock, size_t limit = 1, milliseconds period = milliseconds(0))
      : clock_(clock), limiter_(limit, period) {}

  bool try_enter() { return limiter_.take(clock_.steady()); }
  bool try_enter(SteadyTime now) { return limiter_.take(now); }
  void leave();  // returns a permit that no Permit holds
  // False: no permit within `timeout`, which can be max(). The caller keeps the gate alive.
  async<bool> enter(milliseconds timeout);
  // enter() for a gate that a shared_ptr owns. The permit is empty after `timeout`.
  async<Permit> acquire(milliseconds timeout = milliseconds::max());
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
