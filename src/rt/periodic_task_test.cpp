#include "rt/periodic_task.hpp"

#include <gtest/gtest.h>

#include "rt/task_group.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

using std::chrono::seconds;

class Periodic : public ::testing::Test {
 protected:
  void TearDown() override {
    task->stop();
    harness.run(tasks.stop(seconds(1), seconds(1)));
    EXPECT_TRUE(tasks.empty());
  }

  void start(PeriodicTask::Options options = {}, milliseconds delay = milliseconds(0)) {
    options.round = [this] { return round(); };
    options.failure = "work waits: ";
    task.emplace(harness.clock(), harness.log(), std::move(options));
    tasks.spawn("periodic", task->run(delay));
  }

  async<Result<milliseconds>> round() {
    ++begun;
    co_await harness.clock().sleep(takes);
    ++ended;
    co_return outcome;
  }

  testing::Harness harness;
  TaskGroup tasks{harness.io(), harness.clock(), harness.log()};
  std::optional<PeriodicTask> task;
  Result<milliseconds> outcome = milliseconds(10'000);
  milliseconds takes{0};
  int begun = 0, ended = 0;
};

TEST_F(Periodic, PausesAsLongAsTheRoundSaysOrUntilItIsWoken) {
  start({}, seconds(3));
  harness.advance(seconds(2));
  EXPECT_EQ(begun, 0);
  harness.advance(seconds(20));
  EXPECT_EQ(begun, 2);
  outcome = milliseconds::max();
  harness.advance(seconds(3600));
  EXPECT_EQ(begun, 3);
  task->wake();
  harness.settle();
  EXPECT_EQ(begun, 4);
}

TEST_F(Periodic, AWakeDuringARoundIsNotLost) {
  takes = seconds(2);
  start();
  harness.advance(seconds(1));
  task->wake();
  harness.advance(seconds(1));
  EXPECT_EQ(begun, 2);
}

TEST_F(Periodic, LogsEachOutageAndItsEndOnce) {
  start({.round = {}, .retry = seconds(1), .recovery = "works again"});
  for (const size_t lines : {2U, 4U}) {
    outcome = Error(ErrorKind::not_connected, "first");
    harness.advance(seconds(10));
    outcome = Error(ErrorKind::not_connected, "second");
    const int before = begun;
    harness.advance(seconds(5));
    EXPECT_EQ(begun, before + 5);
    EXPECT_EQ(task->last_error(), "second");
    outcome = milliseconds(10'000);
    harness.advance(seconds(30));
    EXPECT_EQ(task->last_error(), "");
    ASSERT_EQ(harness.captured.lines.size(), lines);
    EXPECT_EQ(harness.captured.lines[lines - 2].message, "work waits: first");
    EXPECT_EQ(harness.captured.lines[lines - 1].message, "works again");
  }
}

TEST_F(Periodic, AStopBeforeTheTaskHasBegunHolds) {
  start();
  task->stop();
  harness.settle();
  EXPECT_TRUE(tasks.empty());
  EXPECT_EQ(begun, 0);
}

TEST_F(Periodic, AStopLetsTheRoundEndAndDoesNotShortenTheNextRun) {
  takes = seconds(2);
  start();
  harness.advance(seconds(1));
  task->stop();
  harness.run(tasks.stop(seconds(5), seconds(5)));
  EXPECT_EQ(ended, 1);
  tasks.spawn("periodic", task->run(seconds(3)));
  harness.advance(seconds(2));
  EXPECT_EQ(begun, 1);
  harness.advance(seconds(1));
  EXPECT_EQ(begun, 2);
}

TEST_F(Periodic, TheFinalRoundBeginsAfterAStopThatCameDuringARound) {
  takes = seconds(2);
  start({.round = {}, .final_round = true});
  harness.advance(seconds(1));
  task->stop();
  harness.run(tasks.stop(seconds(5), seconds(5)));
  EXPECT_EQ(ended, 2);
}

TEST_F(Periodic, WaitsWithTheFunctionOfItsOwner) {
  const std::unique_ptr<Alarm> alarm = harness.clock().make_alarm();
  start({.round = {}, .wait = [&alarm](milliseconds pause) { return alarm->wait(pause); }});
  harness.settle();
  alarm->ring();
  harness.settle();
  EXPECT_EQ(begun, 2);
  task->stop();
  alarm->ring();
  harness.settle();
  EXPECT_TRUE(tasks.empty());
}

TEST_F(Periodic, ARoundThatOutlastsTheLimitOfTheStopIsCancelledWithoutAnError) {
  takes = milliseconds::max();
  start();
  harness.settle();
  task->stop();
  harness.run(tasks.stop(seconds(5), milliseconds::max()));
  EXPECT_TRUE(tasks.empty());
  EXPECT_TRUE(harness.captured.lines.empty());
}

}  // namespace
}  // namespace drom
