#include "machines/backoff.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

TEST(Backoff, NeverOverflowsAndNeverExceedsTheMaximum) {  // C47
  const Backoff plain{milliseconds(5000), 2, milliseconds(60'000), 0};
  const int64_t expected[] = {5000, 10'000, 20'000, 40'000, 60'000, 60'000};
  for (int i = 0; i < 6; ++i) EXPECT_EQ(plain.delay(i + 1, 0).count(), expected[i]);
  const Backoff jittered{milliseconds(5000), 2, milliseconds(60'000), 0.5};
  for (int attempt = 0; attempt <= 200; ++attempt) {
    EXPECT_GE(plain.delay(attempt, UINT64_MAX).count(), 5000);
    EXPECT_LE(plain.delay(attempt, UINT64_MAX).count(), 60'000);
    EXPECT_GE(jittered.delay(attempt, UINT64_MAX).count(), 2500);
    EXPECT_LE(jittered.delay(attempt, 0).count(), 60'000);
  }
}

TEST(Backoff, AWaitOfZeroStaysZeroAfterAnyNumberOfAttempts) {
  const Backoff none{milliseconds(0), 2, milliseconds(60'000), 0};
  for (const int attempt : {1, 2, 1100, INT32_MAX}) EXPECT_EQ(none.delay(attempt, 0).count(), 0);
}

TEST(Backoff, StepByStepGivesTheSameWaitsAsByAttempt) {
  const Backoff backoff{milliseconds(5), 2, milliseconds(1000)};
  milliseconds wait = backoff.initial;
  for (int attempt = 1; attempt < 20; ++attempt, wait = backoff.after(wait))
    EXPECT_EQ(wait, backoff.full(attempt));
  EXPECT_EQ(wait, backoff.maximum);
}

}  // namespace
}  // namespace drom
