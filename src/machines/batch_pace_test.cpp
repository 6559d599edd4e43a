#include "machines/batch_pace.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

// Returns how many messages end in ten minutes, if each batch above `safe` deadlocks for a second.
size_t messages_at(size_t safe) {
  constexpr size_t kWritten = 500;
  constexpr milliseconds kCommit{2}, kDeadlock{1000};
  BatchPace pace;
  size_t done = 0;
  for (SteadyTime now; now < SteadyTime() + std::chrono::minutes(10);) {
    pace.review(now);
    const size_t size = std::min(pace.limit(), kWritten);
    now += size > safe ? kDeadlock : kCommit;
    if (size > safe)
      pace.deadlocked(size, kDeadlock, now);
    else
      done += size;
  }
  return done;
}

TEST(BatchPace, DeadlocksCostLittleMoreThanSingleMessages) {
  constexpr size_t kSingle = 300'000;
  EXPECT_GT(messages_at(1), kSingle * 85 / 100);
  EXPECT_GT(messages_at(20), kSingle * 3);
  EXPECT_EQ(messages_at(500), kSingle * 500);
}

}  // namespace
}  // namespace drom
