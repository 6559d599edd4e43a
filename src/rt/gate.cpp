#include "rt/gate.hpp"

#include <optional>

#include "rt/crew.hpp"

namespace drom {

void Gate::Permit::release() {
  if (!gate_) return;
  gate_->leave();
  gate_ = nullptr;
}

bool Gate::try_enter(SteadyTime now) {
  const std::lock_guard lock(mutex_);
  return limiter_.take(latest(now));
}

void Gate::leave() {
  const std::lock_guard lock(mutex_);
  limiter_.release();
  wake_first();
}

Gate::Place::Place(Gate& gate, Alarm& alarm, const Bell* bell) : gate_(gate) {
  const std::lock_guard lock(gate_.mutex_);
  at_ = gate_.limiter_.line_up({&alarm, bell});
}

Gate::Place::~Place() {
  const std::lock_guard lock(gate_.mutex_);
  gate_.limiter_.leave(at_);
  gate_.wake_first();
}

bool Gate::Place::first() const {
  const std::lock_guard lock(gate_.mutex_);
  return gate_.limiter_.first() == &*at_;
}

bool Gate::Place::take() const {
  const std::lock_guard lock(gate_.mutex_);
  return gate_.limiter_.take(at_, gate_.latest(gate_.clock_.steady()));
}

async<bool> Gate::enter(milliseconds timeout, Clock& clock, const Seat& seat) {
  return wait(timeout, clock, seat.alone() ? nullptr : &seat);
}

async<bool> Gate::wait(milliseconds timeout, Clock& clock, const Seat* seat) {
  const std::shared_ptr<Alarm> alarm = clock.make_alarm();
  std::optional<Bell> bell;
  if (seat) bell = Bell{*seat, alarm};
  const Place place(*this, *alarm, bell ? &*bell : nullptr);
  const SteadyTime began = clock.steady();
  while (!place.take()) {
    milliseconds left = timeout;
    if (left != milliseconds::max())
      left -= std::chrono::floor<milliseconds>(clock.steady() - began);
    if (left.count() <= 0) co_return false;
    if (place.first()) left = std::min(left, time_left());
    co_await alarm->wait(left);
  }
  co_return true;
}

async<Gate::Permit> Gate::acquire(milliseconds timeout) {
  std::shared_ptr<Gate> self = shared_from_this();
  bool entered = try_enter();
  if (!entered) entered = co_await enter(timeout);
  if (!entered) self.reset();
  co_return Permit(std::move(self));
}

void Gate::set_limit(size_t limit) {
  const std::lock_guard lock(mutex_);
  if (limit == limiter_.limit()) return;
  limiter_.set_limit(limit);
  wake_first();
}

size_t Gate::limit() const {
  const std::lock_guard lock(mutex_);
  return limiter_.limit();
}

size_t Gate::waiting() const {
  const std::lock_guard lock(mutex_);
  return limiter_.waiting();
}

size_t Gate::taken() {
  const std::lock_guard lock(mutex_);
  return limiter_.taken(latest(clock_.steady()));
}

milliseconds Gate::time_left() {
  const std::lock_guard lock(mutex_);
  return limiter_.time_left(latest(clock_.steady()));
}

// A ring only schedules the waiter, so it is safe under the mutex.
void Gate::wake_first() {
  const Waiter* const first = limiter_.first();
  if (first) first->bell ? first->bell->ring() : first->alarm->ring();
}

}  // namespace drom
