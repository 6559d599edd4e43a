// A queue with a steady flow of messages, one of them bad, sends to a target that has an outage. The
// outage must cost no message and few calls, and the bad message must be given up. Each planted bug
// is a way to misuse the verdict, and must break one of these.
#include <gtest/gtest.h>

#include <algorithm>

#include "base/refusal.hpp"
#include "machines/verdict.hpp"
#include "support/dice.hpp"

namespace drom::verdict_sim {
namespace {

enum class Bug : uint8_t { none, all_count, successes_unreported, no_pause, no_delay, end };

constexpr milliseconds kTick{100};
constexpr int64_t kFirstProbes = 650;  // a target that denies everything gets 1, 4, ... 256
constexpr int kTicks = 1500;
constexpr int kArrivalTicks = 1200;

Error answer(int64_t which) {
  Error out(ErrorKind::transient, "no");
  switch (which) {
    case 0: out.blame = Blame::suspect; break;
    case 1: out.status = 503; break;
    case 2: out.status = 429; break;
    case 3: out.kind = ErrorKind::timeout; break;
    case 4: out.kind = ErrorKind::not_connected; break;
    case 5: out.kind = ErrorKind::denied; break;
    case 6: out.blame = Blame::nobody; break;
    default: return refusal(kBreakerOpen, "open");
  }
  return out;
}

struct Waiting {
  MessageState state;
  SteadyTime due;
};

// Returns what went wrong, or "".
std::string simulate(uint64_t seed, Bug bug) {
  Dice dice{seed};
  const RetryRules rules{.attempts_max = dice.between(3, 6),
                         .backoff = {milliseconds(300), 1, milliseconds(300), 0}};
  Error outage = answer(dice.between(0, 7));
  if (dice.chance(30)) outage.retry_after = milliseconds(5000);
  const Error own_fault = answer(dice.between(0, 1));
  const int64_t from = dice.between(0, 200), to = from + dice.between(10, 600);
  const int64_t bad = dice.between(1, 900);
  TargetWatch target;
  std::vector<Waiting> queue;
  std::vector<SteadyTime> not_before(kTicks + 1);
  int64_t calls_in_outage = 0;
  for (int tick = 1; tick <= kTicks; ++tick) {
    const SteadyTime now = SteadyTime() + tick * kTick;
    if (tick <= kArrivalTicks) queue.push_back({{tick}, now});
    const bool down = tick >= from && tick < to;
    for (int calls = 0; calls < 8 && !queue.empty(); ++calls) {
      const auto next = std::ranges::min_element(queue, {}, &Waiting::due);
      if (next->due > now || (bug != Bug::no_pause && target.allowed(0, now) == 0)) break;
      target.went(1);
      const int64_t id = next->state.id;
      SteadyTime& earliest = not_before[static_cast<size_t>(id)];
      if (now < earliest) return "Retry-After was ignored";
      calls_in_outage += down;
      if (!down && id != bad) {
        if (bug != Bug::successes_unreported) target.sent(now);
        queue.erase(next);
        continue;
      }
      const Error& error = down ? outage : own_fault;
      earliest = now + error.retry_after.value_or(milliseconds(0));
      const Verdict verdict = judge(error, next->state, rules, target, now, dice.next());
      next->state.attempts += verdict.counts || bug == Bug::all_count;
      next->due = now + (bug == Bug::no_delay ? kTick : verdict.delay);
      const bool spent = bug == Bug::all_count && next->state.attempts >= rules.attempts_max;
      if (!verdict.give_up && !spent) continue;
      if (id != bad) return "a good message was given up";
      queue.erase(next);
    }
  }
  if (calls_in_outage > kFirstProbes + (to - from)) return "the outage cost too many calls";
  return queue.empty() ? "" : "a message was neither sent nor given up";
}

TEST(VerdictSim, AnOutageCostsNoMessageAndTheBadOneIsGivenUp) {
  for (uint64_t seed = 0; seed < 300; ++seed)
    ASSERT_EQ(simulate(seed, Bug::none), "") << "seed " << seed;
}

TEST(VerdictSim, FindsEachPlantedBug) {
  for (int bug = 1; bug < static_cast<int>(Bug::end); ++bug) {
    bool found = false;
    for (uint64_t seed = 0; seed < 100 && !found; ++seed)
      found = !simulate(seed, static_cast<Bug>(bug)).empty();
    EXPECT_TRUE(found) << "bug " << bug;
  }
}

}  // namespace
}  // namespace drom::verdict_sim
