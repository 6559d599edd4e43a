#include "spi/operate/route_control.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;
using RouteSetTest = testing::EngineTest;

TEST_F(RouteSetTest, ShutdownWorksOffAQueueThatAnotherQueueFills) {
  route("second", "seda:second", "{to: 'mock:out'}");
  route("first", "seda:first", "{to: 'mock:slow'}, {to: 'seda:second'}");
  start();
  mock("slow").delay_next(1, 1s);
  send("seda:first");
  engine.stop_now();
  EXPECT_EQ(bodies("out"), "x");
}

TEST_F(RouteSetTest, ShutdownDoesNotRepeatAQueuedMessageThatWaitsForARedelivery) {
  yaml =
      "- errorHandler: {defaultErrorHandler: {redeliveryPolicy: {maximumRedeliveries: 9, "
      "redeliveryDelay: 1h, maximumRedeliveryDelay: 1h, allowRedeliveryWhileStopping: false}}}\n";
  route("work", "seda:in", "{to: 'mock:effect'}, {throwException: {exceptionType: transient}}");
  start();
  send("seda:in");
  pass();
  engine.stop_now();
  EXPECT_EQ(bodies("effect"), "x");
}

TEST_F(RouteSetTest, StoppedQueuesKeepWhatHasNotBegunInOrder) {
  for (const std::string id : {"seda", "stub"})
    route(id, id + ":in", "{to: 'mock:" + id + "'}", "autoStartup: false,");
  start();
  RouteControl& control = RouteControl::of(engine.context());
  for (const std::string id : {"seda", "stub"}) {
    for (const char* body : {"a", "b", "c"}) send(id + ":in", body);
    mock(id).delay_next(1, 1s);
    control.start(id, 0ms);
    pass(10ms);
    control.stop(id, RouteStatus::stopped);
    send(id + ":in", "d");
    pass();
    EXPECT_EQ(bodies(id), "a");
    control.start(id, 0ms);
    pass();
    EXPECT_EQ(bodies(id), "a b c d");
  }
}

}  // namespace
}  // namespace drom
