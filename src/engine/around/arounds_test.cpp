// What text tests cannot show of interceptors, sagas, breakers and throttles: load errors, the C++
// API, ids from outside, and shutdown.
#include "drom/dsl/routes.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

class Around : public testing::EngineTest {
 protected:
  Exchange send_with_id(const std::string& uri, std::string_view id) {
    Exchange exchange;
    exchange.message.headers.set("Long-Running-Action", id);
    exchange.message.headers.set("CamelLongRunningAction", id);
    return engine.send_now(uri, std::move(exchange));
  }
  static std::string id_of(const Exchange& exchange) {
    return std::string(exchange.message.headers.text("Long-Running-Action"));
  }
};

TEST_F(Around, WrongSettingsAreNamedAtLoadTime) {
  const std::pair<std::string, std::string> cases[] = {
      {"saga: {propagation: NEVER, compensation: 'mock:a'}", "'compensation' has no effect"},
      {"saga: {propagation: SUPPORTS, completionMode: MANUAL}", "'completionMode' has no effect"},
      {"saga: {joinId: {header: id}}", "joinId and joinRoutes need each other"},
      {"saga: {sagaService: nope}", "there is no saga service 'nope'"},
      {"saga: {option: [{key: a}]}", "E0202"},
      {"circuitBreaker: {configuration: nope, steps: []}", "no circuit breaker configuration"},
      {"circuitBreaker: {resilience4jConfiguration: {failureRateThreshold: 0}, steps: []}",
       "is no percentage"},
      {"circuitBreaker: {resilience4jConfiguration: {waitDurationInOpenState: 20}, steps: []}",
       "is taken as 20s"},
      {"circuitBreaker: {resilience4jConfiguration: {slidingWindowSize: 0}, steps: []}",
       "'slidingWindowSize' of"},
      {"onCompletion: {onCompleteOnly: true, onFailureOnly: true}", "exclude each other"},
      {"interceptSendToEndpoint: {steps: []}", "'uri'"}};
  for (const auto& [step, text] : cases) {
    const std::string id = "r" + std::to_string(yaml.size());
    route(id, "direct:" + id, "{" + step + "}");
  }
  const std::string problems = build();
  for (const auto& [step, text] : cases)
    EXPECT_NE(problems.find(text), std::string::npos) << text << " in\n" << problems;
}

TEST_F(Around, AllCanBeWrittenInCpp) {
  const auto append = [](const std::string& text) {
    return [text](Steps& steps) { steps.set_body(simple("${body}" + text)); };
  };
  Routes routes;
  routes.around().then("interceptFrom", {}, append("f"));
  auto&& main = routes.from("direct:in");
  main.around().then("onCompletion", {{"mode", "BeforeConsumer"}}, append("c"));
  main.throttle(constant(5))
      .circuit_breaker([](Steps& steps) { steps.to("saga:complete"); }, append("b"))
      .clause("resilience4jConfiguration", {{"slidingWindowSize", "1"}})
      .saga(append("s"))
      .with("completion", "direct:done")
      .clause("option", {{"key", "seen"}}, "expression", body());
  routes.from("direct:done").set_body(header("seen")).to("mock:done");
  engine.add(routes.take());
  route("other", "direct:other", "{to: 'mock:other'}");
  start();
  EXPECT_EQ(send("direct:in").message.body.to_text(), "xfbsc");
  EXPECT_EQ(bodies("done"), "xfb");
}

TEST_F(Around, ASagaIdInAMessageJoinsOnlyWhatTheRouteAllows) {
  for (const std::string id : {"order", "other"})
    route(id, "direct:" + id, "{saga: {completionMode: MANUAL, completion: 'mock:done'}}");
  route("plain", "direct:plain", "{saga: {}}, {to: 'saga:complete'}");
  route(
      "allowed", "direct:allowed",
      "{saga: {joinId: {header: Long-Running-Action}, joinRoutes: order}}, {to: 'saga:complete'}");
  start();
  const std::string order = id_of(send("direct:order"));
  EXPECT_TRUE(send_with_id("saga:complete", order).failed());
  EXPECT_FALSE(send_with_id("direct:plain", order).failed());
  EXPECT_TRUE(send_with_id("direct:allowed", id_of(send("direct:other"))).failed());
  EXPECT_EQ(mock("done").bodies().size(), 0u);
  EXPECT_FALSE(send_with_id("direct:allowed", order).failed());
  EXPECT_TRUE(send_with_id("direct:allowed", order).failed());
  EXPECT_EQ(mock("done").bodies().size(), 1u);
}

TEST_F(Around, AShutdownFinishesBackgroundWorkAndNamesOpenSagas) {
  route("slow", "direct:slow", "{delay: {constant: 3000}}, {to: 'mock:done'}");
  route("a", "direct:a",
        "{onCompletion: {parallelProcessing: true, steps: [{to: 'direct:slow'}]}}");
  route("b", "direct:b",
        "{saga: {completionMode: MANUAL, timeout: 1, compensation: 'direct:slow'}}");
  route("open", "direct:open", "{saga: {completionMode: MANUAL, timeout: 1h}}");
  start();
  send("direct:a");
  send("direct:b");
  const std::string id = id_of(send("direct:open"));
  pass(milliseconds(10));
  engine.stop_now();
  EXPECT_EQ(mock("done").bodies().size(), 2u);
  EXPECT_TRUE(
      log->contains("1 open sagas are lost, neither completed nor compensated: open/" + id));
}

TEST_F(Around, TheShutdownTimeoutCancelsWaitersAndCallsWithoutAFallback) {
  route("in", "seda:in?concurrentConsumers=3",
        "{throttle: {constant: 1, mode: ConcurrentRequests}}, {saga: {}}, {circuitBreaker: {"
        "resilience4jConfiguration: {timeoutEnabled: true, timeoutDuration: 1h}, "
        "steps: [{delay: {constant: 9000000}}], onFallback: {steps: [{to: 'mock:fallback'}]}}}");
  start();
  for (int i = 0; i < 3; ++i) send("seda:in");
  pass(milliseconds(10));
  engine.stop_now();
  EXPECT_TRUE(log->contains("abandoned 3 exchanges"));
  EXPECT_EQ(bodies("fallback"), "");
}

}  // namespace
}  // namespace drom
