#include "machines/target_watch.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

using std::chrono::seconds;

class Watch : public ::testing::Test {
 protected:
  void pass_pause() { now = std::max(now, watch.paused_until()); }
  // All that may go, at most `max` of them under way at once; each is denied.
  size_t deny_all(size_t max = 64) {
    size_t tries = 0;
    while (!watch.paused(now)) {
      const size_t rows = std::min(max, watch.room(0));
      watch.went(rows);
      for (size_t i = 0; i < rows; ++i) watch.denied({}, now);
      tries += rows;
    }
    return tries;
  }

  SteadyTime now{seconds(100)};
  TargetWatch watch{Backoff{milliseconds(200), 2, milliseconds(30'000), 0}};
};

TEST_F(Watch, ATargetThatIsAwayIsTriedWithOneRowAfterGrowingPauses) {
  for (const int wait : {200, 400, 800}) {
    watch.away({}, now);
    EXPECT_EQ(watch.paused_until(), now + milliseconds(wait));
    pass_pause();
    EXPECT_EQ(watch.room(0), 1u);
    watch.went(1);
    EXPECT_EQ(watch.room(1), 0u);
  }
  watch.away({seconds(60), 0}, now);
  EXPECT_EQ(watch.paused_until(), now + seconds(60)) << "it has said when";
  watch.sent(now);
  EXPECT_TRUE(watch.paused(now)) << "that row was on its way before";
  pass_pause();
  watch.sent(now);
  EXPECT_EQ(watch.room(1), SIZE_MAX);
}

TEST_F(Watch, RowsThatAreDeniedByTheirOwnAddressHoldUpNobody) {
  EXPECT_EQ(watch.denied_alone({}, now), milliseconds(200));
  for (int i = 0; i < 1000; ++i) watch.denied_alone({}, now);
  EXPECT_FALSE(watch.paused(now));
  EXPECT_EQ(watch.room(0), SIZE_MAX);
  EXPECT_TRUE(watch.denied_lately(now));
  now += milliseconds(200);
  EXPECT_EQ(watch.denied_alone({}, now), milliseconds(400));
}

TEST_F(Watch, TheWaitAtAFullQueueFollowsHowMuchIsSent) {
  const auto lasting_wait = [&](int sent, int refused) {
    milliseconds wait{0};
    for (int round = 0; round < 10; ++round, now += wait) {
      for (int i = 0; i < sent; ++i) watch.sent(now);
      for (int i = 0; i < refused; ++i) wait = watch.full({}, now);
    }
    return wait;
  };
  EXPECT_EQ(lasting_wait(0, 20), seconds(8));
  EXPECT_EQ(lasting_wait(5, 20), milliseconds(200));
  EXPECT_EQ(lasting_wait(1, 1000), seconds(2));
  EXPECT_EQ(watch.full({seconds(60), 0}, now), seconds(60));
}

TEST_F(Watch, TheWaitAtAFullQueueDoublesWithEachTryInSpiteOfJitter) {
  TargetWatch jittered(Backoff{milliseconds(200), 2, seconds(30), 0.5});
  for (const int expected : {150, 300, 600, 1200}) {
    const milliseconds wait = jittered.full({std::nullopt, uint64_t{1} << 63}, now);
    EXPECT_EQ(wait.count(), expected);
    now += wait;
  }
}

TEST_F(Watch, ATargetThatDeniesOneAddressDeniesNotAll) {
  deny_all();
  ASSERT_TRUE(watch.denies_all());
  pass_pause();
  watch.denied_alone({}, now);
  EXPECT_FALSE(watch.denies_all());
  EXPECT_EQ(watch.room(0), SIZE_MAX);
}

TEST_F(Watch, ARowThatComesBackUntriedIsFollowedByAnother) {
  watch.away({}, now);
  pass_pause();
  watch.went(1);
  EXPECT_EQ(watch.room(0), 1u);
}

TEST_F(Watch, RowsGoOnWhileSomeAreDeniedAndOthersSent) {
  for (int i = 0; i < 50; ++i) {
    watch.denied({}, now);
    EXPECT_FALSE(watch.paused(now));
    watch.sent(now);
    now += milliseconds(100);
  }
  EXPECT_EQ(watch.room(1), SIZE_MAX);
  EXPECT_FALSE(watch.denies_all());
}

TEST_F(Watch, WhenAllAreDeniedMoreMayTryAtFirstAndThePausesStayShort) {
  deny_all();
  for (const size_t rows : {1u, 4u, 16u, 64u, 256u, 256u, 16u, 16u}) {
    pass_pause();
    EXPECT_EQ(deny_all(), rows);
    EXPECT_TRUE(watch.denies_all());
  }
  EXPECT_EQ(watch.paused_until(), now + seconds(2));
}

TEST_F(Watch, OneRowThatIsSentEndsThePauseOfDeniedOnes) {
  deny_all();
  ASSERT_TRUE(watch.paused(now));
  watch.sent(now);
  EXPECT_FALSE(watch.paused(now));
  EXPECT_EQ(watch.room(1), SIZE_MAX);
}

TEST_F(Watch, DeniedRowsWaitLongerAndLongerWhateverElseIsSent) {
  milliseconds wait{0};
  for (const int expected : {200, 400, 800, 1600}) {
    wait = watch.denied({}, now);
    EXPECT_EQ(wait, milliseconds(expected));
    EXPECT_EQ(watch.denied({}, now), wait) << "rows that are denied together";
    watch.sent(now);
    now += wait;
  }
  EXPECT_TRUE(watch.denied_lately(now));
  now += seconds(61);
  EXPECT_FALSE(watch.denied_lately(now));
  EXPECT_EQ(watch.denied({}, now), milliseconds(200)) << "another trouble";
}

}  // namespace
}  // namespace drom
