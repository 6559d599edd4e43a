#include "support/engine_fixture.hpp"
#include "support/pieces.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;

class WireTapTest : public testing::EngineTest {
 protected:
  void start_with(const std::string& steps) {
    route("main", "direct:in", steps);
    start();
  }
  const std::string tap = "{wireTap: {uri: 'mock:tap'}}";
  const Error broken{ErrorKind::transient, "broken"};
};

TEST_F(WireTapTest, SendsAnInOnlyCopyWithoutHoldingUpTheOriginal) {
  start_with(tap + ", {setBody: {constant: changed}}");
  mock("tap").delay_next(1, 1s);
  const Exchange out =
      engine.send_now("direct:in", Exchange(Message{Value("x"), {}}, ExchangePattern::in_out));
  EXPECT_EQ(out.message.body.to_text(), "changed");
  EXPECT_EQ(bodies("tap"), "");
  pass();
  ASSERT_EQ(bodies("tap"), "x");
  EXPECT_EQ(mock("tap").received(0).pattern, ExchangePattern::in_only);
}

TEST_F(WireTapTest, OptionsShapeOnlyTheCopy) {
  engine.registry().bind_processor(
      "mark", [](Exchange& e) { e.message.body = e.message.body.to_text() + "!"; });
  start_with(
      "{setVariable: {name: v, constant: kept}},"
      "{wireTap: {uri: 'mock:variable', variableSend: v}},"
      "{wireTap: {uri: 'mock:prepared', onPrepare: mark}},"
      "{wireTap: {uri: 'mock:empty', onPrepare: mark, copy: false}},"
      "{wireTap: {uri: mock, parameters: {name: '${body}'}}},"
      "{wireTap: {uri: 'mock:${body}', dynamicUri: false, suppressWarnings: literal-text}}");
  EXPECT_EQ(send("direct:in").message.body.to_text(), "x");
  pass();
  EXPECT_EQ(bodies("variable"), "kept");
  EXPECT_EQ(bodies("prepared"), "x!");
  EXPECT_EQ(bodies("empty"), "!");
  EXPECT_EQ(bodies("x"), "x");
  EXPECT_EQ(bodies("${body}"), "x");
}

TEST_F(WireTapTest, BothSidesGetAStreamedBody) {
  start_with(tap);
  const auto stream = std::make_shared<testing::Pieces>(std::vector<std::string>{"a", "b"});
  EXPECT_EQ(engine.send_now("direct:in", testing::streamed(stream)).message.body.to_text(), "ab");
  pass();
  EXPECT_EQ(bodies("tap"), "ab");
}

TEST_F(WireTapTest, TheRouteSendsItselfWhenTheQueueIsFull) {
  start_with(tap);
  mock("tap").delay_next(10, 1s);
  for (int i = 0; i < 1010; ++i) send("direct:in");
  pass(1ms);
  send("direct:in", "over");
  EXPECT_EQ(bodies("tap"), "over");
  pass();
  EXPECT_EQ(mock("tap").count(), 1011U);
}

TEST_F(WireTapTest, LargeBodiesFillTheQueueSooner) {
  start_with(tap);
  mock("tap").delay_next(10, 1s);
  for (int i = 0; i < 10; ++i) send("direct:in");
  pass(1ms);
  send("direct:in", std::string(size_t{64} << 20, 'x'));
  send("direct:in");
  EXPECT_EQ(mock("tap").count(), 1U);
}

TEST_F(WireTapTest, AFailedCopyGoesToTheErrorHandler) {
  yaml =
      "- errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead',"
      " redeliveryPolicy: {maximumRedeliveries: 2}}}\n";
  start_with(tap + ", {to: 'mock:out'}");
  mock("tap").fail_next(9, broken);
  send("direct:in");
  pass();
  EXPECT_EQ(mock("tap").attempts(), 3U);
  EXPECT_EQ(bodies("dead"), "x");
  EXPECT_EQ(bodies("out"), "x");
}

TEST_F(WireTapTest, OnlyCommittedWorkIsTapped) {
  route("audit", "direct:audit", "{to: 'mock:tap?transacted=true'}");
  start_with("{transacted: {steps: [{wireTap: 'direct:audit'}, {to: 'mock:work'}]}}");
  mock("work").fail_next(1, broken);
  EXPECT_TRUE(send("direct:in", "undone").failed());
  send("direct:in", "committed");
  pass();
  EXPECT_EQ(bodies("tap"), "committed");
}

TEST_F(WireTapTest, AFailureAfterTheCommitIsLogged) {
  start_with("{transacted: {steps: [" + tap + "]}}");
  mock("tap").fail_next(1, broken);
  EXPECT_FALSE(send("direct:in").failed());
  pass();
  EXPECT_TRUE(log->contains("a tapped copy failed at main/wireTap1: broken"));
}

TEST_F(WireTapTest, ARouteThatTapsItselfEnds) {
  start_with("{wireTap: 'direct:in'}");
  send("direct:in");
  pass();
  EXPECT_TRUE(log->contains("100 levels deep"));
}

TEST_F(WireTapTest, ShutdownWaitsForCopiesAndTheQueuesBehindThem) {
  route("last", "seda:last", tap);
  route("slow", "direct:slow", "{to: 'mock:slow'}, {to: 'seda:last'}");
  route("queue", "seda:queue", "{to: 'mock:slow'}, {wireTap: 'direct:slow'}");
  start_with("{wireTap: 'seda:queue'}");
  mock("slow").delay_next(2, 5s);
  mock("tap").delay_next(1, 5s);
  send("direct:in");
  engine.stop_now();
  EXPECT_EQ(bodies("tap"), "x");
}

TEST_F(WireTapTest, ShutdownCountsTheCopiesThatItAbandons) {
  start_with(tap);
  mock("tap").delay_next(12, 1h);
  for (int i = 0; i < 12; ++i) send("direct:in");
  engine.stop_now();
  EXPECT_TRUE(log->contains("abandoned 12 exchanges in the background"));
}

TEST_F(WireTapTest, AMessageChoosesOnlyAllowedSchemes) {
  start_with("{wireTap: {uri: '${body}', allowedSchemes: log}}");
  EXPECT_FALSE(send("direct:in", "mock:tap").failed());
  pass();
  EXPECT_EQ(bodies("tap"), "");
  EXPECT_TRUE(log->contains("'mock', which is not allowed"));
}

TEST_F(WireTapTest, MistakesAreFoundAtLoadTime) {
  route("main", "direct:in",
        "{wireTap: '${body}'}, {wireTap: 'sql:${body}'}, {wireTap: 'mokc:a'},"
        "{wireTap: {uri: 'mock:a', onPrepare: nobody}},"
        "{wireTap: {uri: 'mock:a', variableReceive: v}}");
  const std::string problems = build();
  for (const char* text : {"E0504", "E0509", "component 'mokc'", "E0502", "a tap has no reply"})
    EXPECT_NE(problems.find(text), std::string::npos) << text << problems;
}

}  // namespace
}  // namespace drom
