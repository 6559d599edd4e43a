#include "engine/start_when_there.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom {
namespace {

class WhenThere : public ::testing::Test {
 protected:
  // Fails so many times, then works.
  async<Result<void>> open(int failures, ErrorKind kind) {
    if (++calls <= failures) co_return Error(kind, "connection refused");
    co_return Result<void>();
  }
  Result<void> start(int failures, ErrorKind kind) {
    EngineContext::Hook hook{"data source 'shop'", [=, this] { return open(failures, kind); }};
    return harness.run(start_when_there(hook, *stop, harness.captured));
  }

  drom::testing::Harness harness;
  std::unique_ptr<Alarm> stop = harness.manual_clock.make_alarm();
  int calls = 0;
};

TEST_F(WhenThere, WaitsForADatabaseAndSaysSoOnce) {
  EXPECT_TRUE(start(50, ErrorKind::not_connected));
  EXPECT_EQ(calls, 51);
  ASSERT_EQ(harness.captured.lines.size(), 2u);
  EXPECT_TRUE(harness.captured.contains("waiting for data source 'shop': connection refused"));
  EXPECT_TRUE(harness.captured.contains("data source 'shop' is there"));
}

TEST_F(WhenThere, DoesNotWaitForWhatWillNotMendItself) {
  for (const ErrorKind kind : {ErrorKind::denied, ErrorKind::config, ErrorKind::rejected}) {
    calls = 0;
    const Result<void> started = start(1, kind);
    ASSERT_FALSE(started);
    EXPECT_EQ(started.error().kind, kind);
    EXPECT_EQ(calls, 1);
  }
}

TEST_F(WhenThere, RepeatsAfterATransientErrorThreeTimes) {
  EXPECT_TRUE(start(3, ErrorKind::transient));
  calls = 0;
  EXPECT_FALSE(start(4, ErrorKind::transient));
}

TEST_F(WhenThere, EndsWhenItIsStopped) {
  stop->ring();
  const Result<void> started = start(50, ErrorKind::timeout);
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().kind, ErrorKind::cancelled);
}

}  // namespace
}  // namespace drom
