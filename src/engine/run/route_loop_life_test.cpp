// How a source begins, comes back and ends.
#include "engine/run/route_loop_fixture.hpp"

namespace drom::loop_test {
namespace {

TEST_F(RouteLoopTest, OpensAgainWithBackoffUntilItWorks) {
  source_.opens = {Error(ErrorKind::not_connected, "down"), Error(ErrorKind::transient, "busy")};
  start_gated(ConsumerTraits());
  EXPECT_EQ(source_.opened, 1);
  EXPECT_EQ(counters_.trouble, "down");
  EXPECT_NE(counters_.state, RouteState::started);
  EXPECT_EQ(sources_known_, 1);
  harness_.advance(std::chrono::minutes(1));
  EXPECT_EQ(source_.opened, 3);
  EXPECT_EQ(counters_.trouble, "");
  EXPECT_EQ(counters_.state, RouteState::started);
  EXPECT_EQ(sources_known_, 1);
  EXPECT_TRUE(harness_.captured.contains("cannot open fake:x, trying again: down"));
  EXPECT_TRUE(harness_.captured.contains("fake:x works again"));
}

TEST_F(RouteLoopTest, AConfigurationErrorAtOpenEndsTheEngine) {
  source_.opens = {Error(ErrorKind::config, "no such table")};
  start_gated(ConsumerTraits());
  EXPECT_EQ(fatal_, "no such table");
  EXPECT_EQ(sources_known_, 0);
  harness_.advance(std::chrono::minutes(1));
  EXPECT_EQ(source_.opened, 1);
}

TEST_F(RouteLoopTest, ReopensAfterALostConnectionWhenAllInFlightIsSettled) {
  start_gated(many(10));
  offer({{"1", ""}});
  source_.polls.emplace_back(Error(ErrorKind::not_connected, "gone"));
  source_.alarm->ring();
  harness_.settle();
  EXPECT_EQ(source_.closed, 0);
  let("1");
  EXPECT_EQ(source_.closed, 1);
  harness_.advance(std::chrono::minutes(1));
  EXPECT_EQ(source_.opened, 2);
}

TEST_F(RouteLoopTest, OpeningDoesNotEndTheFailureOfAPollButAQuietPollDoes) {
  for (int i = 0; i < 40; ++i) source_.polls.emplace_back(Error(ErrorKind::not_connected, "no"));
  start_gated(ConsumerTraits());
  harness_.advance(std::chrono::seconds(20));
  EXPECT_LT(source_.opened, 30);
  EXPECT_EQ(counters_.trouble, "no");
  EXPECT_FALSE(harness_.captured.contains("works again"));
  source_.polls.clear();
  harness_.advance(std::chrono::seconds(4));
  EXPECT_EQ(counters_.trouble, "");
  EXPECT_TRUE(harness_.captured.contains("fake:x works again"));
}

// A consumer that waits for its broker knows first when it is back; others are given time.
TEST_F(RouteLoopTest, OnlyAPollThatFailsAtOnceIsFollowedByAPause) {
  for (int i = 0; i < 40; ++i) source_.polls.emplace_back(Error(ErrorKind::transient, "away"));
  start_gated(ConsumerTraits());
  harness_.advance(std::chrono::seconds(20));
  EXPECT_GT(source_.polls.size(), 5U);
  source_.patience = milliseconds(1000);
  harness_.advance(std::chrono::seconds(60));
  offer({{"1", ""}});
  EXPECT_EQ(gate_->running, (Texts{"1"}));
  EXPECT_EQ(std::ranges::count(harness_.captured.lines, "polling fake:x failed: away",
                               &testing::CapturedLog::Line::message),
            1);
  let("1");
}

TEST_F(RouteLoopTest, StopFinishesWhatRunsAndReleasesWhatHasNotBegun) {
  start_gated(ConsumerTraits());
  offer({{"1", ""}, {"2", ""}});
  stop();
  EXPECT_FALSE(loop_->done());
  let("1");
  EXPECT_EQ(source_.settled, (Texts{"1:done", "2:released"}));
  EXPECT_TRUE(loop_->done());
  EXPECT_EQ(source_.closed, 1);
}

TEST_F(RouteLoopTest, StopStillAnswersRequestsThatWait) {
  start_gated(ConsumerTraits());
  Batch batch;
  batch.emplace_back(Message{Value("1"), {}}, ExchangePattern::in_out);
  batch.emplace_back(Message{Value("2"), {}}, ExchangePattern::in_out);
  source_.polls.emplace_back(std::move(batch));
  source_.alarm->ring();
  harness_.settle();
  stop();
  let("1");
  let("2");
  EXPECT_EQ(source_.settled, (Texts{"1:done", "2:done"}));
}

TEST_F(RouteLoopTest, AnInternalSourceIsDrainedBeforeItEnds) {
  ConsumerTraits traits;
  traits.internal = true;
  start_gated(traits);
  offer({{"1", ""}});
  source_.offer({{"2", ""}});
  stop();
  let("1");
  let("2");
  EXPECT_EQ(source_.settled, (Texts{"1:done", "2:done"}));
  EXPECT_TRUE(loop_->done());
}

TEST_F(RouteLoopTest, StopTwiceIsStopOnce) {
  start_gated(many(10));
  offer({{"1", ""}});
  stop();
  stop();
  let("1");
  EXPECT_TRUE(loop_->done());
  EXPECT_EQ(source_.closed, 1);
}

TEST_F(RouteLoopTest, StopDuringABackoffEndsAtOnce) {
  source_.opens = {Error(ErrorKind::not_connected, "down")};
  start_gated(ConsumerTraits());
  stop();
  EXPECT_TRUE(loop_->done());
  EXPECT_EQ(source_.opened, 1);
}

TEST_F(RouteLoopTest, StopWhileTheSourceOpensEndsToo) {
  source_.slow_open = true;
  start_gated({});
  stop();
  EXPECT_FALSE(loop_->done());
  source_.slow_open = false;
  source_.alarm->ring();
  harness_.settle();
  EXPECT_TRUE(loop_->done());
  EXPECT_EQ(source_.closed, 1);
}

TEST_F(RouteLoopTest, SaysSoWhenAcknowledgingFails) {
  source_.settle_answer = Error(ErrorKind::not_connected, "connection lost");
  start_gated(ConsumerTraits());
  offer({{"1", ""}});
  let("1");
  EXPECT_TRUE(harness_.captured.contains("the source will deliver again: connection lost"));
  EXPECT_EQ(loop_->in_flight(), 0U);
}

}  // namespace
}  // namespace drom::loop_test
