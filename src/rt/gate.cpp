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

async<bool> Gate::enter(milliseconds timeout) {
  struct InLine {  // leaves also when the coroutine is cancelled
    Gate& gate;
    Limiter<Alarm*>::Place place;
    ~InLine() {
      gate.limiter_.leave(place);
      gate.wake_first();
    }
  };
  const std::unique_ptr<Alarm> alarm = clock_.make_alarm();
  const InLine line{*this, limiter_.line_up(alarm.get())};
  const SteadyTime began = clock_.steady();
  while (!limiter_.take(line.place, clock_.steady())) {
    milliseconds wait = timeout;
    if (wait != milliseconds::max())
      wait -= std::chrono::floor<milliseconds>(clock_.steady() - began);
    if (wait.count() <= 0) co_return false;
    if (*limiter_.first() == alarm.get()) wait = std::min(wait, time_left());
    co_await alarm->wait(wait);
  }
  co_return true;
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
