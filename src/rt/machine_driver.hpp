// Runs one pure state machine: passes it the time, executes the round trips that it requests, and
// ticks it when its timer is due. Event loop thread only.
//
// Machine has `Effects step(Event, SteadyTime)`. A default-constructed Event is a tick. Effects has
//   trip      a variant, std::monostate for none; at most one until its answer has been stepped
//   wake_at   the time of the next tick, SteadyTime::max() for none
//   finished  true from the moment at which the machine has ended
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <variant>

#include "drom/base/assert.hpp"
#include "drom/rt/clock.hpp"

namespace drom {

template <class Machine>
class MachineDriver {
 public:
  using Event = typename Machine::Event;
  using Effects = typename Machine::Effects;
  using Trip = decltype(Effects::trip);

  // `stepped` sees the effects of every step, ticks included. It must not call step().
  MachineDriver(Clock& clock, Machine machine, std::function<void(const Effects&)> stepped)
      : clock_(clock),
        machine_(std::move(machine)),
        stepped_(std::move(stepped)),
        alarm_(clock.make_alarm()) {}

  const Machine& machine() const { return machine_; }

  // Can be called at any time, also before run() and during a round trip. The trip is taken out of
  // the effects and left to run().
  Effects step(Event event) {
    Effects effects = machine_.step(std::move(event), clock_.steady());
    if (!std::holds_alternative<std::monostate>(effects.trip)) {
      DROM_ASSERT(!has_trip());
      trip_ = std::exchange(effects.trip, std::monostate());
    }
    finished_ = effects.finished;
    if (sleeping_ && (has_trip() || finished_ || effects.wake_at < wake_at_)) alarm_->ring();
    wake_at_ = effects.wake_at;
    stepped_(effects);
    return effects;
  }

  // Returns when the machine has finished. Work has `async<> perform(Trip)`, which passes the answer
  // to step(). If it also has `SteadyTime maintain_at()` and `async<> maintain()`, the latter runs
  // between two round trips when that time has come.
  template <class Work>
  async<> run(Work& work) {
    while (!finished_) {
      step(Event());
      if (has_trip()) {
        Trip trip = std::exchange(trip_, std::monostate());
        co_await work.perform(std::move(trip));
      }
      SteadyTime maintain_at = SteadyTime::max();
      if constexpr (kMaintains<Work>) {
        if (work.maintain_at() <= clock_.steady()) co_await work.maintain();
        maintain_at = work.maintain_at();
      }
      // Nothing suspends between this check and the wait, so no step can be missed.
      const milliseconds wait = until(std::min(wake_at_, maintain_at));
      if (has_trip() || finished_ || wait.count() == 0) continue;
      sleeping_ = true;
      co_await alarm_->wait(wait);
      sleeping_ = false;
    }
  }

 private:
  template <class Work>
  static constexpr bool kMaintains = requires { &Work::maintain; };

  bool has_trip() const { return !std::holds_alternative<std::monostate>(trip_); }

  milliseconds until(SteadyTime at) const {
    if (at == SteadyTime::max()) return milliseconds::max();
    const SteadyTime now = clock_.steady();
    return std::chrono::ceil<milliseconds>(std::max(at, now) - now);
  }

  Clock& clock_;
  Machine machine_;
  std::function<void(const Effects&)> stepped_;
  std::unique_ptr<Alarm> alarm_;
  Trip trip_;  // requested and not yet begun
  SteadyTime wake_at_ = SteadyTime::max();
  bool sleeping_ = false;
  bool finished_ = false;
};

}  // namespace drom
