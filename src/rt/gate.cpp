#include "rt/gate.hpp"

namespace drom {

void Gate::Permit::release() {
  if (!gate_) return;
  gate_->leave();
  gate_ = nullptr;
}

void Gate::leave() {
  limiter_.release();
  wake_first();
}

Gate::Place::~Place() {
  gate_.limiter_.leave(at_);
  gate_.wake_first();
}

async<bool> Gate::enter(milliseconds timeout) {
  const std::unique_ptr<Alarm> alarm = clock_.make_alarm();
  const Place place(*this, *alarm);
  const SteadyTime began = clock_.steady();
  while (!limiter_.take(place.at_, clock_.steady())) {
    milliseconds wait = timeout;
    if (wait != milliseconds::max())
      wait -= std::chrono::floor<milliseconds>(clock_.steady() - began);
    if (wait.count() <= 0) co_return false;
    if (place.first()) wait = std::min(wait, time_left());
    co_await alarm->wait(wait);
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
  if (limit == limiter_.limit()) return;
  limiter_.set_limit(limit);
  wake_first();
}

void Gate::wake_first() {
  if (Alarm* const* const first = limiter_.first()) (*first)->ring();
}

}  // namespace drom
