// Hands out a limited number of permits, first come, first served. With a period, a permit returns
// by itself after that time (a rate over a sliding window); without one, by release() (concurrency).
// A waiter takes its permit itself, so one that gives up cannot lose a permit. No I/O; one thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <vector>

#include "drom/base/time.hpp"

namespace drom {

template <class Waiter>
class Limiter {
 public:
  using Place = typename std::list<Waiter>::const_iterator;

  Limiter(size_t limit, milliseconds period) : limit_(limit), period_(period) {}

  // For a newcomer, who never overtakes a waiter.
  bool take(SteadyTime now) { return queue_.empty() && grant(now); }
  Place line_up(Waiter waiter) { return queue_.insert(queue_.end(), std::move(waiter)); }
  // For a waiter, who calls leave() afterwards.
  bool take(Place place, SteadyTime now) { return place == queue_.begin() && grant(now); }
  // After each of the next three calls, the caller wakes first().
  void leave(Place place) { queue_.erase(place); }
  void release() {
    DROM_ASSERT(period_.count() == 0 && taken_ > 0);
    --taken_;
  }
  void set_limit(size_t limit) { limit_ = limit; }

  const Waiter* first() const { return queue_.empty() ? nullptr : &queue_.front(); }
  size_t limit() const { return limit_; }
  size_t waiting() const { return queue_.size(); }
  size_t taken(SteadyTime now) {
    if (period_.count() == 0) return taken_;
    while (taken_ > 0 && returns_[returns_.size() - taken_] <= now) --taken_;
    if (returns_.size() > 2 * taken_)
      returns_.erase(returns_.begin(), returns_.end() - static_cast<ptrdiff_t>(taken_));
    return taken_;
  }
  // The time until a permit is free; max() if time alone frees none.
  milliseconds time_left(SteadyTime now) {
    if (taken(now) < limit_) return milliseconds(0);
    if (period_.count() == 0 || limit_ == 0) return milliseconds::max();
    return std::chrono::ceil<milliseconds>(returns_[returns_.size() - limit_] - now);
  }

 private:
  bool grant(SteadyTime now) {
    if (taken(now) >= limit_) return false;
    ++taken_;
    if (period_.count() > 0) returns_.push_back(now + period_);
    return true;
  }

  size_t limit_;
  milliseconds period_;
  size_t taken_ = 0;
  std::vector<SteadyTime> returns_;  // ascending; the last `taken_` of them are pending
  std::list<Waiter> queue_;
};

}  // namespace drom
