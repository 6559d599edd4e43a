#include "engine/run/source_progress.hpp"

#include "observe/counters.hpp"
#include "support/engine_fixture.hpp"

namespace drom::testing {
namespace {

class StallRule : public EngineTest {
 protected:
  std::string stalls_after(int seconds) {
    pass(std::chrono::seconds(seconds));
    std::string out;
    const Samples samples = SampleBoard::of(engine.context()).read();
    for (const Stall& one : samples.stalls)
      out += one.route + ": " + one.what + " (" + one.last_error + ")";
    return out;
  }
  // The step `process: {ref: NAME}` takes so long.
  void add_slow_step(const std::string& name, int seconds) {
    const auto wait = [this, seconds](Exchange&) {
      return engine.clock().sleep(std::chrono::seconds(seconds));
    };
    engine.registry().bind_processor(name, as_process_function(wait));
  }

  const std::string once = "timer:t?delay=0&repeatCount=1";
};

TEST_F(StallRule, NamesTheRouteThatAHungMessageHasEntered) {
  add_slow_step("slow", 100);
  route("a", once, "to: {id: call, uri: 'direct:b'}");
  route("b", "direct:b", "process: {ref: slow}");
  start();
  EXPECT_EQ(stalls_after(59), "");
  EXPECT_EQ(stalls_after(2), "a: step call has had no answer from direct:b ()");
  EXPECT_EQ(stalls_after(40), "");
}

TEST_F(StallRule, ACallCanTakeAsLongAsItsWrittenTimeout) {
  add_slow_step("slow", 400);
  route("a", once, "to: {id: call, uri: 'direct:slow?timeout=5m'}");
  route(
      "b", once,
      "toD: {id: call, uri: 'direct:${header.none}slow', suppressWarnings: missing-part, parameters: {timeout: 200s}}");
  route("c", once, "recipientList: {constant: 'direct:slow?timeout=6m'}");
  route("slow", "direct:slow", "process: {ref: slow}");
  start();
  EXPECT_EQ(stalls_after(199), "");
  EXPECT_TRUE(stalls_after(2).starts_with("b: step call has had no answer"));
  EXPECT_TRUE(stalls_after(100).starts_with("a: step call has had no answer"));
}

TEST_F(StallRule, PlannedWaitsAndLongWorkThatMovesAreNone) {
  add_slow_step("slow", 40);
  route("a", once, "delay: {constant: 200000}, process: {ref: slow}");
  route("b", once, "loop: {constant: 6, steps: [process: {ref: slow}, to: 'mock:b']}");
  route("c", once, "loop: {constant: 2, steps: [throttle: {constant: 1, timePeriodMillis: 200s}]}");
  route("d", once, "pollEnrich: {constant: 'seda:none', timeout: 200s}");
  start();
  for (int round = 0; round < 25; ++round) ASSERT_EQ(stalls_after(10), "") << round;
  EXPECT_EQ(mock("b").bodies().size(), 6U);
}

TEST_F(StallRule, RedeliveriesAreNoMovement) {
  yaml = "- errorHandler: {defaultErrorHandler: {redeliveryPolicy: {maximumRedeliveries: 90}}}\n";
  route("a", once, "throwException: {id: try, exceptionType: transient, message: away}");
  start();
  EXPECT_EQ(stalls_after(61), "a: step try has been redelivering a message (away)");
  EXPECT_EQ(stalls_after(40), "");
}

TEST_F(StallRule, EveryMessageFailsUnlessItIsAtFault) {
  route("a", "timer:a?period=10s", "throwException: {exceptionType: transient, message: away}");
  route("b", "timer:b?period=10s", "throwException: {exceptionType: data, message: torn}");
  start();
  EXPECT_EQ(stalls_after(55), "");
  EXPECT_EQ(stalls_after(25), "a: every message has failed (away)");
}

TEST_F(StallRule, AMessageThatWaitsForItsRedeliveryHoldsUpNoOther) {
  yaml = "- errorHandler: {defaultErrorHandler: {redeliveryPolicy: {maximumRedeliveries: 9}}}\n";
  route("a", "seda:a?concurrentConsumers=2", "validate: {simple: \"${body} == 'fit'\"}");
  start();
  send("seda:a", "bad");
  pass(milliseconds(10));
  send("seda:a", "fit");
  pass(milliseconds(10));
  EXPECT_EQ(Counters::of(engine.context()).route("a").completed, 1U);
  pass();
}

}  // namespace
}  // namespace drom::testing
