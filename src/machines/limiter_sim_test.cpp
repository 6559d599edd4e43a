// Callers arrive, sleep, give up and finish at random. The bugs are planted in how they use the limiter.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "machines/limiter.hpp"
#include "support/dice.hpp"

namespace drom::limiter_sim {
namespace {

enum class Bug : uint8_t {
  none,
  permit_lost,
  released_early,
  cancel_wakes_nobody,
  cancelled_keeps_place,
  fixed_window,
  lines_up_again
};

class Simulation {
 public:
  Simulation(uint64_t seed, Bug bug)
      : dice_{seed},
        bug_(bug),
        period_ms_(dice_.chance(50) ? 10 : 0),
        limiter_(2, milliseconds(period_ms_)) {}

  // Returns the first broken rule, or "".
  std::string run() {
    for (int id = 0; id < 300 && broken_.empty(); ++id) {
      if (dice_.chance(40)) now_ms_ += dice_.between(1, 6);
      if (dice_.chance(35)) finish();
      if (dice_.chance(40)) arrive(id);
      if (dice_.chance(15)) cancel();
      if (dice_.chance(4)) {
        limiter_.set_limit(static_cast<size_t>(dice_.between(0, 4)));
        wake_first();
      }
      resume();
      check(waiters_.empty() || in_use() >= limiter_.limit(),
            "a caller waits beside a free permit");
    }
    return broken_;
  }

 private:
  struct Waiter {
    Limiter<int>::Place place;
    int64_t wake_ms = 0;
  };

  void check(bool holds, const char* rule) {
    if (!holds && broken_.empty()) broken_ = rule;
  }
  SteadyTime now() const {
    return SteadyTime(milliseconds(bug_ == Bug::fixed_window ? now_ms_ / 10 * 10 : now_ms_));
  }
  size_t in_use() const {
    const auto holds = [&](int64_t at) { return period_ms_ == 0 || at > now_ms_ - period_ms_; };
    return static_cast<size_t>(std::ranges::count_if(grants_ms_, holds));
  }
  void wake_first() {
    const int* const first = limiter_.first();
    if (first && waiters_.contains(*first)) waiters_[*first].wake_ms = 0;
  }
  void granted(int id) {
    check(in_use() < limiter_.limit(), "above the limit");
    check(waiters_.empty() || id <= waiters_.begin()->first, "a waiter is overtaken");
    grants_ms_.push_back(now_ms_);
    if (bug_ == Bug::released_early && period_ms_ == 0) limiter_.release();
  }
  void arrive(int id) {
    if (limiter_.take(now())) return granted(id);
    waiters_[id].place = limiter_.line_up(id);
  }
  void finish() {
    if (period_ms_ > 0 || grants_ms_.empty()) return;
    grants_ms_.pop_back();
    if (bug_ != Bug::permit_lost && bug_ != Bug::released_early) limiter_.release();
    wake_first();
  }
  void cancel() {
    if (waiters_.empty()) return;
    const auto one = std::next(waiters_.begin(), dice_.between(0, std::ssize(waiters_) - 1));
    if (bug_ != Bug::cancelled_keeps_place) limiter_.leave(one->second.place);
    waiters_.erase(one);
    if (bug_ != Bug::cancel_wakes_nobody) wake_first();
  }
  // The youngest waiter runs first, so only the limiter keeps the order.
  void resume() {
    while (true) {
      const auto due = std::find_if(waiters_.rbegin(), waiters_.rend(),
                                    [&](const auto& one) { return one.second.wake_ms <= now_ms_; });
      if (due == waiters_.rend()) return;
      const int id = due->first;
      if (!limiter_.take(due->second.place, now())) {
        go_to_sleep(id, due->second);
        continue;
      }
      granted(id);
      limiter_.leave(due->second.place);
      waiters_.erase(id);
      wake_first();
    }
  }
  void go_to_sleep(int id, Waiter& waiter) {
    if (bug_ == Bug::lines_up_again)
      limiter_.leave(std::exchange(waiter.place, limiter_.line_up(id)));
    const milliseconds left = limiter_.time_left(now());
    const bool timed = *limiter_.first() == id && left != milliseconds::max();
    waiter.wake_ms = timed ? now_ms_ + left.count() : INT64_MAX;
  }

  Dice dice_;
  Bug bug_;
  int64_t period_ms_;
  int64_t now_ms_ = 0;
  Limiter<int> limiter_;
  std::map<int, Waiter> waiters_;
  std::vector<int64_t> grants_ms_;
  std::string broken_;
};

TEST(LimiterSim, KeepsItsInvariants) {
  for (uint64_t seed = 1; seed <= 300; ++seed)
    ASSERT_EQ(Simulation(seed, Bug::none).run(), "") << "seed " << seed;
}

TEST(LimiterSim, FindsEachPlantedBug) {
  const std::map<Bug, std::string> bugs = {
      {Bug::permit_lost, "a caller waits beside a free permit"},
      {Bug::released_early, "above the limit"},
      {Bug::cancel_wakes_nobody, "a caller waits beside a free permit"},
      {Bug::cancelled_keeps_place, "a caller waits beside a free permit"},
      {Bug::fixed_window, "above the limit"},
      {Bug::lines_up_again, "a waiter is overtaken"}};
  for (const auto& [bug, rule] : bugs) {
    std::set<std::string> found;
    for (uint64_t seed = 1; seed <= 40; ++seed) found.insert(Simulation(seed, bug).run());
    EXPECT_TRUE(found.contains(rule)) << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace drom::limiter_sim
