#include "machines/waiting_room.hpp"

#include <gtest/gtest.h>

#include "machines/verdict.hpp"

namespace drom {
namespace {

class WaitingRoomTest : public ::testing::Test {
 protected:
  Verdict refuse(const std::shared_ptr<Destination>& at, int id) {
    Error error(ErrorKind::not_connected, "refused");
    error.destination = at;
    Verdict verdict = judge(error, {.id = id}, RetryRules(), source, now, 0);
    if (verdict.awaits) room.add(verdict.awaits, id, id, now);
    return verdict;
  }
  std::vector<int> next_call() { return room.call(now = std::max(now, room.next_call())); }

  WaitingRoom<int> room;
  TargetWatch source;
  std::shared_ptr<Destination> down = std::make_shared<Destination>();
  SteadyTime now{};
};

TEST_F(WaitingRoomTest, AnOutageOfOneDestinationPausesNoOtherMessage) {
  const Verdict verdict = refuse(down, 1);
  EXPECT_FALSE(verdict.counts);
  EXPECT_EQ(verdict.awaits, down);
  EXPECT_EQ(source.allowed(0, now), SIZE_MAX);
  EXPECT_EQ(down->watch.allowed(0, now), 0U);
}

TEST_F(WaitingRoomTest, MessagesProbeInTurnAndAllComeWhenOneGetsThrough) {
  for (int id = 0; id < 100; ++id) refuse(down, id);
  std::vector<int> probes;
  while (probes.size() < 5)
    for (const int id : next_call()) {
      probes.push_back(id);
      down->arrived();
      refuse(down, id);
    }
  EXPECT_EQ(probes, (std::vector{0, 1, 2, 3, 4}));
  now = down->watch.paused_until();
  down->watch.sent(now);
  EXPECT_EQ(next_call().size(), 100U);
  EXPECT_EQ(room.size(), 0U);
}

TEST_F(WaitingRoomTest, TheDelayGrowsWithTheOutage) {
  refuse(down, 1);
  EXPECT_EQ(room.delay(*down, now), std::chrono::seconds(5));
  EXPECT_EQ(room.delay(*down, now + std::chrono::minutes(1)), std::chrono::minutes(2));
  EXPECT_EQ(room.delay(*down, now + std::chrono::hours(1)), std::chrono::minutes(5));
}

TEST_F(WaitingRoomTest, ManyDestinationsTakeTurnsWithTheirProbes) {
  for (int id = 0; id < 20; ++id) refuse(std::make_shared<Destination>(), id);
  now += std::chrono::seconds(1);
  EXPECT_EQ(room.call(now), (std::vector{0, 1, 2, 3, 4}));
  EXPECT_EQ(next_call(), (std::vector{5, 6, 7, 8, 9}));
}

TEST_F(WaitingRoomTest, ASlowDestinationGetsWhatItHasRoomFor) {
  down->places = down->running = 4;
  for (int id = 0; id < 100; ++id) room.add(down, id, id, now);
  EXPECT_EQ(next_call(), (std::vector{0, 1, 2, 3}));
  EXPECT_TRUE(next_call().empty());
}

TEST_F(WaitingRoomTest, AFullRoomStillSeatsTheProbeOfAnotherDestination) {
  down->watch.pause(std::chrono::hours(1), now);
  for (int id = 1; id <= 60'000; ++id) room.add(down, id, id, now);
  room.add(std::make_shared<Destination>(), 0, 0, now);
  EXPECT_EQ(room.size(), WaitingRoom<int>::kSeats);
  EXPECT_EQ(next_call(), std::vector{0});
}

}  // namespace
}  // namespace drom
