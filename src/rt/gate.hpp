// A semaphore for coroutines: they get the permits of a Limiter in the order of their arrival.
// Any thread. A gate that several shards use needs their seats in enter().
#pragma once

#include <memory>
#include <mutex>

#include "drom/rt/clock.hpp"
#include "machines/limiter.hpp"

namespace drom {

struct Bell;
struct Seat;

class Gate : public std::enable_shared_from_this<Gate> {
  struct Waiter {
    Alarm* alarm;
    const Bell* bell;  // null: the gate has one shard
  };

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
    Place(Gate& gate, Alarm& alarm, const Bell* bell = nullptr);
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;
    ~Place();
    bool first() const;

   private:
    friend class Gate;
    bool take() const;

    Gate& gate_;
    Limiter<Waiter>::Place at_;
  };

  explicit Gate(Clock& clock, size_t limit = 1, milliseconds period = milliseconds(0))
      : clock_(clock), limiter_(limit, period) {}

  bool try_enter() { return try_enter(clock_.steady()); }
  bool try_enter(SteadyTime now);
  void leave();  // returns a permit that no Permit holds
  // False: no permit within `timeout`, which can be max(). The caller keeps the gate alive.
  async<bool> enter(milliseconds timeout) { return wait(timeout, clock_, nullptr); }
  async<bool> enter(milliseconds timeout, Clock& clock, const Seat& seat);
  // enter() for a gate that a shared_ptr owns. The permit is empty after `timeout`.
  async<Permit> acquire(milliseconds timeout = milliseconds::max());
  void set_limit(size_t limit);

  size_t limit() const;
  size_t waiting() const;
  size_t taken();
  milliseconds time_left();

 private:
  async<bool> wait(milliseconds timeout, Clock& clock, const Seat* seat);
  void wake_first();
  // Threads can arrive in another order than they read the clock.
  SteadyTime latest(SteadyTime now) { return now_ = std::max(now_, now); }

  Clock& clock_;
  mutable std::mutex mutex_;  // guards the following
  Limiter<Waiter> limiter_;
  SteadyTime now_ = SteadyTime::min();
};

}  // namespace drom
