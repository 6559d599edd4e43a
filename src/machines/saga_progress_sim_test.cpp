// Actions, a timeout and the answers of targets at random. The bugs are planted in the driver.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "machines/saga_progress.hpp"
#include "support/dice.hpp"

namespace drom::saga_progress_sim {
namespace {

using enum SagaOutcome;
using Answer = SagaProgress::Answer;

enum class Bug : uint8_t {
  none,
  failed_step_left_out,
  acts_after_timeout,
  late_success,
  forward_order,
  refusal_counted
};
constexpr int kAttempts = 3;

struct Target {
  int done = 0;
  int failed = 0;
};

std::string call_targets(SagaProgress& saga, std::vector<Target> targets, Dice& dice, Bug bug) {
  size_t previous = SIZE_MAX;
  while (const std::optional<size_t> due = saga.due()) {
    const size_t step = bug == Bug::forward_order ? targets.size() - 1 - *due : *due;
    if (step > std::exchange(previous, step)) return "not in reverse order";
    const auto answer = static_cast<Answer>(dice.between(0, 2));
    targets.at(step).done += answer == Answer::done;
    targets.at(step).failed += answer == Answer::failed;
    saga.answered(bug == Bug::refusal_counted && answer != Answer::done ? Answer::failed : answer);
  }
  size_t given_up = 0;
  for (const Target& target : targets) {
    if (target.done > 1 || target.done + target.failed > kAttempts) return "called too often";
    if (target.done == 0 && target.failed < kAttempts) return "an effect is left";
    given_up += target.done == 0;
  }
  return given_up == saga.given_up() ? "" : "a failure is not reported";
}

// Returns the broken rule, or "".
std::string simulate(uint64_t seed, Bug bug) {
  Dice dice{seed};
  SagaProgress saga(kAttempts);
  std::vector<Target> targets;
  bool failed = false;
  bool timed_out = false;
  for (int64_t steps = dice.between(0, 6); steps > 0 && !failed; --steps) {
    failed = dice.chance(15);
    const bool allowed = (failed && bug == Bug::failed_step_left_out) || saga.enlist();
    if (!allowed && bug != Bug::acts_after_timeout) break;
    if (timed_out) return "an action after the decision";
    if (saga.due()) return "a call before the decision";
    targets.emplace_back();  // a failed action has its effect too
    timed_out = dice.chance(10) && saga.decide(compensate);
  }
  const bool accepted = saga.decide(failed ? compensate : complete) || bug == Bug::late_success;
  if ((accepted && !failed) != (saga.outcome() == complete) || accepted == timed_out)
    return "ended both ways";
  return call_targets(saga, targets, dice, bug);
}

TEST(SagaProgressSim, KeepsItsInvariants) {
  for (uint64_t seed = 1; seed <= 10'000; ++seed)
    ASSERT_EQ(simulate(seed, Bug::none), "") << "seed " << seed;
}

TEST(SagaProgressSim, FindsEachPlantedBug) {
  const std::map<Bug, std::string> bugs = {
      {Bug::failed_step_left_out, "an effect is left"},
      {Bug::acts_after_timeout, "an action after the decision"},
      {Bug::late_success, "ended both ways"},
      {Bug::forward_order, "not in reverse order"},
      {Bug::refusal_counted, "an effect is left"}};
  for (const auto& [bug, rule] : bugs) {
    std::set<std::string> found;
    for (uint64_t seed = 1; seed <= 100; ++seed) found.insert(simulate(seed, bug));
    EXPECT_TRUE(found.contains(rule)) << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace drom::saga_progress_sim
