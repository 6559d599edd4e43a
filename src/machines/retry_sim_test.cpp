// Calls fail at random until Retry gives up. A reference in whole numbers must agree at each step,
// and must disagree when a bug is planted in it.
#include <gtest/gtest.h>

#include "machines/retry.hpp"
#include "support/dice.hpp"

namespace drom::retry_sim {
namespace {

enum class Bug : uint8_t {
  none,
  one_more,
  unsafe_repeated,
  unsent_given_up,
  past_the_deadline,
  retry_after_ignored,
  retry_after_shortened,
  constant_delay,
  end
};

// -1: give up.
int64_t reference(const Retry& rules, const Retry::Failure& failure, Bug bug) {
  const int64_t cap = rules.backoff.maximum.count();
  const bool safe = failure.repeatable || (!failure.sent && bug != Bug::unsent_given_up);
  if (!safe && bug != Bug::unsafe_repeated) return -1;
  if (failure.attempt > rules.retries_max + (bug == Bug::one_more ? 1 : 0)) return -1;
  int64_t wait = rules.backoff.initial.count()
                 << (bug == Bug::constant_delay ? 0 : failure.attempt - 1);
  const int64_t asked =
      failure.retry_after && bug != Bug::retry_after_ignored ? failure.retry_after->count() : 0;
  if (asked > cap && bug != Bug::retry_after_shortened) return -1;
  wait = std::min(std::max(wait, asked), cap);
  return wait < failure.time_left.count() || bug == Bug::past_the_deadline ? wait : -1;
}

bool agrees(uint64_t seed, Bug bug) {
  Dice dice{seed};
  const Retry rules{static_cast<int>(dice.between(0, 6)),
                    {milliseconds(dice.between(1, 5)), 2, milliseconds(dice.between(1, 40)), 0}};
  Retry::Failure failure{.repeatable = dice.chance(70),
                         .time_left = milliseconds(dice.between(1, 99))};
  for (;; ++failure.attempt) {
    failure.sent = dice.chance(60);
    failure.retry_after.reset();
    if (dice.chance(20)) failure.retry_after = milliseconds(dice.between(-5, 50));
    const int64_t wait = rules.wait_after(failure, 0).value_or(milliseconds(-1)).count();
    if (wait != reference(rules, failure, bug)) return false;
    if (wait < 0) return true;
    failure.time_left -= milliseconds(wait + dice.between(0, 9));
  }
}

TEST(RetrySim, AgreesInAMillionSequences) {
  for (uint64_t seed = 0; seed < 1'000'000; ++seed)
    ASSERT_TRUE(agrees(seed, Bug::none)) << "seed " << seed;
}

TEST(RetrySim, FindsEachPlantedBug) {
  for (int bug = 1; bug < static_cast<int>(Bug::end); ++bug) {
    uint64_t seed = 0;
    while (seed < 500 && agrees(seed, static_cast<Bug>(bug))) ++seed;
    EXPECT_LT(seed, 500u) << "bug " << bug;
  }
}

TEST(RetrySim, KeepsToItsCapAtAttemptTenThousand) {
  const Retry rules{20'000, {milliseconds(2000), 2, milliseconds(30'000), 0.5}};
  EXPECT_EQ(rules.wait_after({.attempt = 10'000, .sent = false}, 0), milliseconds(30'000));
  EXPECT_EQ(rules.wait_after({.attempt = 10'000, .sent = false}, UINT64_MAX), milliseconds(15'000));
}

}  // namespace
}  // namespace drom::retry_sim
