#include "outbox/relay/relay_news.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::outbox {
namespace {

class News : public ::testing::Test {
 protected:
  using To = FailedMark::To;
  void fail(std::string event, std::string key, To to, int attempts, std::string error) {
    FailedMark row;
    row.id = 7;
    row.event = std::move(event);
    row.key = std::move(key);
    row.to = to;
    row.attempts = attempts;
    row.error = std::move(error);
    news.failed(row);
  }
  size_t lines() const { return harness.captured.lines.size(); }

  drom::testing::Harness harness;
  RelayNews news{harness.captured, harness.manual_clock, "outbox:orders"};
};

TEST_F(News, AReasonToWaitIsToldOnceInTenMinutes) {
  for (int i = 0; i < 100; ++i) fail("e-1", "42", To::retry, 0, "answered 503");
  for (int i = 1000; i < 1100; ++i)
    fail("e-1", "42", To::retry, 0, "answered 500 (it said: request " + std::to_string(i) + ")");
  fail("", "", To::retry, 1, "no such topic");
  ASSERT_EQ(lines(), 3u);
  EXPECT_TRUE(harness.captured.contains("event e-1 of key '42' waits: answered 503"));
  EXPECT_TRUE(harness.captured.contains("row 7 waits: no such topic"));
  harness.advance(std::chrono::minutes(10));
  fail("e-3", "42", To::retry, 0, "answered 503");
  EXPECT_EQ(lines(), 4u);
}

TEST_F(News, AWaitThatTheTargetAsksForIsToldOnceWithItsEnd) {
  using std::chrono::minutes;
  for (const int minute : {0, 5})
    fail("e-1", "", To::retry, 0,
         "503" + retry_after_note(minutes(50), minutes(5), WallTime() + minutes(minute)));
  ASSERT_EQ(lines(), 1u);
  EXPECT_TRUE(harness.captured.contains(
      "503; Retry-After asks for 50m, maxDelay allows 5m: until 1970-01-01T00:05:00"));
}

TEST_F(News, EveryEventThatIsGivenUpIsNamed) {
  fail("e-1", "42", To::dead, 10, "boom");
  fail("e-2", "42", To::parked, 1, "boom");
  EXPECT_TRUE(harness.captured.contains("event e-1 of key '42' is dead after 10 attempts: boom"));
  EXPECT_TRUE(harness.captured.contains("event e-2 of key '42' is parked after 1 attempt: boom"));
}

TEST_F(News, ThatEventsExpireIsToldOnce) {
  for (int i = 0; i < 100; ++i) fail("", "42", To::dead, 0, "expired before it was sent");
  ASSERT_EQ(lines(), 1u);
  EXPECT_TRUE(harness.captured.contains("row 7 of key '42' is dead: expired before it was sent"));
}

TEST_F(News, AStallIsToldWithWhatWaitsAndItsEnd) {
  const auto settle = [&](relay::Fate fate, bool paused) {
    relay::SettledAll all;
    all.rows.emplace_back().fate = fate;
    all.rows.back().error = "answered 503";
    news.settled(all);
    news.went_on(paused);
  };
  settle(relay::Fate::done, false);
  settle(relay::Fate::failed, true);
  settle(relay::Fate::done, false);
  news.due(3);
  EXPECT_EQ(lines(), 0u) << "it was short";
  settle(relay::Fate::failed, true);
  for (const uint64_t due : {0, 312, 400}) news.due(due);
  ASSERT_EQ(lines(), 1u);
  EXPECT_TRUE(harness.captured.contains("nothing is sent, 312 events wait: answered 503"));
  settle(relay::Fate::failed, false);
  settle(relay::Fate::done, false);
  settle(relay::Fate::done, false);
  ASSERT_EQ(lines(), 2u);
  EXPECT_TRUE(harness.captured.contains("events are sent again"));
}

}  // namespace
}  // namespace drom::outbox
