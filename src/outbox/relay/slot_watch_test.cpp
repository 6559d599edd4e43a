#include "outbox/relay/slot_watch.hpp"

#include <gtest/gtest.h>

namespace drom::outbox {
namespace {

class WatchedSlot : public ::testing::Test {
 protected:
  static SteadyTime at(int seconds) { return SteadyTime(std::chrono::seconds(seconds)); }
  void fail(int seconds) {
    watch.stream_failed(Error(ErrorKind::not_connected, "refused"), at(seconds));
  }
  void sweep(Result<SlotPeek> found, int seconds, int took = 0) {
    watch.swept(std::move(found), std::chrono::seconds(took), milliseconds(10'000), at(seconds));
  }
  DueWork due(bool has_stream = false) const { return watch.due_work("slot s", has_stream); }

  SlotWatch watch;
};

TEST_F(WatchedSlot, AFailingStreamIsAStallUntilASweepFindsNothing) {
  EXPECT_EQ(watch.sweep_at(), kNotWaiting);
  fail(1);
  fail(2);
  EXPECT_EQ(due().failing_since, at(1));
  sweep(SlotPeek(), 3);
  fail(4);
  EXPECT_EQ(due().failing_since, kNotWaiting);
}

TEST_F(WatchedSlot, EventsWaitFromTheSweepThatFindsThem) {
  fail(1);
  sweep(SlotPeek(), 3);
  sweep(SlotPeek{.has_events = true}, 500);
  sweep(SlotPeek{.has_events = true}, 510);
  EXPECT_EQ(due().failing_since, at(500));
  EXPECT_TRUE(due().last_error.starts_with("tableless events wait in slot s"));
}

TEST_F(WatchedSlot, ASweepThatFailsClaimsNothing) {
  fail(1);
  sweep(SlotPeek(), 3);
  sweep(Error(ErrorKind::denied, "no right"), 500);
  EXPECT_EQ(due().failing_since, at(500));
  EXPECT_TRUE(due().last_error.ends_with("no right"));
}

TEST_F(WatchedSlot, ASweepBeforeAStreamExcusesNoFailureAfterIt) {
  fail(1);
  sweep(SlotPeek(), 3);
  watch.stream_open(false, at(4));
  fail(5);
  EXPECT_EQ(due().failing_since, at(5));
  EXPECT_LE(watch.sweep_at(), at(5));
}

TEST_F(WatchedSlot, AnOpenStreamIsAStallOnlyWhileItAwaitsTransactions) {
  watch.stream_open(true, at(1));
  watch.stream_open(true, at(2));
  EXPECT_EQ(due(true).failing_since, at(1));
  watch.stream_open(false, at(3));
  EXPECT_EQ(due(true).failing_since, kNotWaiting);
}

TEST_F(WatchedSlot, ASlotThatIsNotReadyIsAStallAndTheLossOfASweptOneIsToldOnce) {
  EXPECT_FALSE(watch.slot_missing(at(1)));
  EXPECT_EQ(due().failing_since, at(1));
  watch.slot_created();
  sweep(SlotPeek(), 3);
  sweep(SlotPeek{.usable = false}, 20);
  EXPECT_TRUE(watch.slot_missing(at(21)));
  EXPECT_FALSE(watch.slot_missing(at(22)));
  EXPECT_EQ(due().failing_since, at(20));
  EXPECT_TRUE(due().last_error.starts_with("slot s is not ready"));
}

TEST_F(WatchedSlot, PartsAreShortFromAFailureUntilTheSlotHasCaughtUp) {
  sweep(SlotPeek{.more = true}, 1);
  EXPECT_FALSE(watch.short_parts());
  sweep(Error(ErrorKind::transient, "temp_file_limit"), 2);
  sweep(SlotPeek{.more = true}, 3);
  EXPECT_TRUE(watch.short_parts());
  sweep(SlotPeek(), 4);
  EXPECT_FALSE(watch.short_parts());
}

TEST_F(WatchedSlot, SlowSweepsAreRareUnlessTheSlotIsBehind) {
  fail(1);
  sweep(SlotPeek(), 100);
  EXPECT_EQ(watch.sweep_at(), at(110));
  sweep(SlotPeek{.has_events = true, .more = true}, 200, 5);
  EXPECT_EQ(watch.sweep_at(), at(245));
  sweep(SlotPeek{.more = true}, 300, 5);
  EXPECT_EQ(watch.sweep_at(), at(305));
}

}  // namespace
}  // namespace drom::outbox
