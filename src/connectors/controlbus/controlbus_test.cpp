#include "support/engine_fixture.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;

std::string uri(const std::string& action, const std::string& id) {
  return "controlbus:route?routeId=" + id + "&action=" + action;
}
std::string to(const std::string& action, const std::string& id) {
  return "{to: '" + uri(action, id) + "'}";
}

class ControlBus : public testing::EngineTest {
 protected:
  // The body afterwards, or the error.
  std::string command(const std::string& action, const std::string& id = "a") {
    const Exchange reply = send(uri(action, id), "done");
    return reply.failed() ? reply.error->what : reply.message.body.to_text();
  }
  // Route `a` works on the message "first" for this long.
  void start_busy(milliseconds time) {
    route("a", "seda:a", out);
    start();
    mock("out").delay_next(1, time);
    send("seda:a", "first");
    pass(1ms);
  }
  const std::string out = "{to: 'mock:out'}";
};

TEST_F(ControlBus, ActionsLeadToTheStatusesOfCamel) {
  route("a", "seda:a", out, "autoStartup: false,");
  route("b", "direct:b", out, "autoStartup: false,");
  start();
  const std::pair<const char*, const char*> steps[] = {
      {"resume", "Started"},    {"start", "Started"},   {"suspend", "Suspended"},
      {"start", "Started"},     {"stop", "Stopped"},    {"stop", "Stopped"},
      {"suspend", "Suspended"}, {"restart", "Started"}, {"restart", "Started"},
      {"fail", "Stopped"}};
  for (const char* id : {"a", "b"}) {
    EXPECT_EQ(command("status", id), "Stopped");
    for (const auto& [action, status] : steps) {
      EXPECT_EQ(command(action, id), "done");
      EXPECT_EQ(command("status", id), status) << id << " after " << action;
    }
  }
}

TEST_F(ControlBus, StopWaitsForWhatHasBegun) {
  start_busy(1s);
  command("stop");
  EXPECT_EQ(bodies("out"), "first");
}

TEST_F(ControlBus, AStopThatTimesOutStaysInForce) {
  start_busy(1h);
  EXPECT_EQ(command("stop"), "route 'a' is still stopping after 30s");
  pass(2h);
  EXPECT_EQ(command("status"), "Stopped");
}

TEST_F(ControlBus, DoesNotWaitInsideATransaction) {
  route("b", "direct:b", "{transacted: {steps: [" + to("stop", "a") + "]}}");
  start_busy(1s);
  send("direct:b");
  EXPECT_EQ(command("status"), "Stopping");
}

TEST_F(ControlBus, TheLatestCommandWins) {
  start_busy(1s);
  send("seda:a", "second");
  for (const std::string action : {"stop", "start", "suspend", "resume"})
    command(action + "&async=true");
  EXPECT_EQ(command("status"), "Stopping");
  pass();
  EXPECT_EQ(bodies("out"), "first second");
  command("restart&async=true&restartDelay=1h");
  pass();
  EXPECT_EQ(command("status"), "Starting");
  EXPECT_EQ(command("stop"), "done");
  pass(2h);
  EXPECT_EQ(command("status"), "Stopped");
}

TEST_F(ControlBus, StartCutsARestartDelayShort) {
  start_busy(1s);
  command("restart&async=true&restartDelay=1h");
  command("start&async=true");
  pass();
  EXPECT_EQ(command("status"), "Started");
}

TEST_F(ControlBus, ARouteStopsItselfAlsoFromAPartInACalledRoute) {
  route("a", "timer:a", to("stop", "current") + "," + out);
  route("b", "timer:b", "{split: {constant: 'p,q', steps: [{to: 'direct:c'}]}}," + out);
  route("c", "direct:c", to("stop", "b"));
  start();
  pass();
  EXPECT_EQ(mock("out").count(), 2U);
  EXPECT_EQ(command("status", "a"), "Stopped");
  EXPECT_EQ(command("status", "b"), "Stopped");
}

TEST_F(ControlBus, TwoRoutesStopEachOther) {
  route("a", "timer:a", "{to: 'mock:slow'}," + to("stop", "b") + "," + out);
  route("b", "timer:b", "{to: 'mock:slow'}," + to("stop", "a") + "," + out);
  mock("slow").delay_next(2, 1s);
  start();
  pass();
  EXPECT_EQ(mock("out").count(), 2U);
}

TEST_F(ControlBus, ARestartedTimerRepeatsItsSeries) {
  route("a", "timer:a?repeatCount=2", out);
  start();
  pass();
  command("restart");
  pass();
  EXPECT_EQ(mock("out").count(), 4U);
}

TEST_F(ControlBus, CallersWaitForARestartingDirectRoute) {
  route("a", "direct:a", out);
  start();
  command("restart&async=true");
  EXPECT_TRUE(send("direct:a?block=false", "refused").failed());
  send("direct:a", "waited");
  EXPECT_EQ(bodies("out"), "waited");
}

TEST_F(ControlBus, ShutdownEndsAWaitingCommandAndStartsNothing) {
  route("a", "timer:a?delay=0", "{to: 'mock:never'}", "autoStartup: false,");
  route("b", "timer:b", to("restart&restartDelay=1h", "a") + "," + to("start", "a") + "," + out);
  start();
  pass();
  EXPECT_EQ(mock("out").count(), 0U);
  engine.stop_now();
  EXPECT_EQ(mock("out").count(), 1U);
  EXPECT_EQ(mock("never").count(), 0U);
}

TEST_F(ControlBus, ShutdownReportsTheQueueOfAStoppedRoute) {
  start_busy(1s);
  command("stop&async=true");
  send("seda:a");
  send("seda:a");
  engine.stop_now();
  EXPECT_EQ(bodies("out"), "first");
  EXPECT_TRUE(log->contains("2 messages in seda:a are lost"));
}

TEST_F(ControlBus, AnswersGoToTheBodyAndTheLog) {
  start_busy(1s);
  const std::string stats = R"(<routeStat id="a" state="Started" exchangesCompleted="0" )"
                            R"(exchangesFailed="0" exchangesInflight="1" redeliveries="0"/>)";
  EXPECT_EQ(command("stats&loggingLevel=OFF"), stats);
  EXPECT_FALSE(log->contains("controlbus"));
  EXPECT_EQ(send("controlbus:route?action=stats").message.body.to_text(),
            "<camelContextStat><routeStats>" + stats + "</routeStats></camelContextStat>");
  EXPECT_EQ(command("status&async=true&loggingLevel=WARN"), "done");
  EXPECT_EQ(log->lines.back().message, "controlbus: status a: Started");
  EXPECT_EQ(log->lines.back().level, LogLevel::warn);
}

TEST_F(ControlBus, WrongCommandsFailTheMessage) {
  start_busy(1s);
  EXPECT_EQ(command("stop", "b"), "no route has the id 'b'");
  for (const std::string wrong :
       {"language:simple", "rout?action=stats", "route?routeId=a", "route?action=stop",
        "route?routeId=a&action=", "route?routeId=a&action=halt"})
    EXPECT_TRUE(send("controlbus:" + wrong).failed()) << wrong;
}

TEST_F(ControlBus, AnUnknownRouteIsFoundAtLoadTime) {
  route("orders", "direct:a", to("stop", "order"));
  EXPECT_NE(build().find("no route has the id 'order'"), std::string::npos);
}

}  // namespace
}  // namespace drom
