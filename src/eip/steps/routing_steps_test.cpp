// What text tests cannot show of the routing steps: C++ beans, load errors, shutdown and streams.
#include <unistd.h>

#include <filesystem>

#include "drom/spi/aggregation_strategy.hpp"
#include "drom/spi/step_functions.hpp"
#include "model/typed_body.hpp"
#include "support/engine_fixture.hpp"
#include "support/pieces.hpp"

namespace drom {
namespace {

class RoutingSteps : public testing::EngineTest {
 protected:
  void TearDown() override {
    engine.stop_now();
    std::filesystem::remove_all(folder);
  }
  void start_with(const std::string& steps, const std::string& from = "direct:in") {
    route("main", from, steps);
    start();
  }
  template <class T>
  void bind(T bean) {
    engine.registry().bind("mine", std::make_shared<T>(std::move(bean)));
  }

  const std::string folder = ::testing::TempDir() + "claims" + std::to_string(::getpid());
  const std::string store =
      "- beans: [{name: s, type: drom.fileClaimStore, properties: {directory: " + folder + "}}]\n";
};

TEST_F(RoutingSteps, ACustomBalancerChoosesOrFailsTheMessage) {
  bind(
      LoadBalancer{[](const Exchange& e, size_t) { return std::stoul(e.message.body.to_text()); }});
  start_with("{loadBalance: {customLoadBalancer: mine, steps: [to: 'mock:a', to: 'mock:b']}}");
  send("direct:in", "1");
  EXPECT_TRUE(send("direct:in", "2").failed());
  EXPECT_TRUE(send("direct:in", "throws").failed());
  EXPECT_EQ(bodies("a") + "|" + bodies("b"), "|1");
}

TEST_F(RoutingSteps, AComparatorSortsStably) {
  bind(Comparator{[](const Value& a, const Value& b) { return a.raw().size() < b.raw().size(); }});
  start_with("{sort: {tokenize: ',', comparator: mine}}");
  EXPECT_EQ(send("direct:in", "bb,z,aa").message.body.to_text(), R"(["z","bb","aa"])");
}

TEST_F(RoutingSteps, AStrategySeesAFailureOnlyOnRequest) {
  bind(AggregationStrategy{[](std::optional<Exchange> own, Exchange reply) {
    own.value().message.body = reply.failed() ? reply.error->what : "fine";
    return std::move(*own);
  }});
  route("bad", "direct:bad", "{throwException: {message: down}}");
  route("strict", "direct:strict", "{enrich: {constant: 'direct:bad', aggregationStrategy: mine}}");
  start_with(
      "{enrich: {constant: 'direct:bad', aggregationStrategy: mine, aggregateOnException: true}}, to: 'mock:out'");
  send("direct:in");
  EXPECT_EQ(bodies("out"), "down");
  EXPECT_TRUE(send("direct:strict").failed());
}

TEST_F(RoutingSteps, RegisteredFunctionsTransformAndPrepare) {
  for (const std::string name : {"a->b", "b", "p"})
    engine.registry().bind_processor(name,
                                     [name](Exchange& e) { e.message.body.text() += " " + name; });
  start_with(
      "{transformDataType: {fromType: a, toType: b}}, {transformDataType: {fromType: c, toType: b}}, {loop: {constant: 2, onPrepare: p}}");
  EXPECT_EQ(send("direct:in").message.body.to_text(), "x a->b b p p");
}

TEST_F(RoutingSteps, AShutdownBreaksALoopAndEndsAnEndlessPoll) {
  route("waits", "timer:b?delay=0", "{poll: {uri: 'seda:q', timeout: -1}}, to: 'mock:polled'");
  start_with(
      "{loop: {constant: 9999, breakOnShutdown: true, steps: [delay: {constant: 1000}]}}, {setBody: {constant: left}}, to: 'mock:out'",
      "timer:a?delay=0");
  pass();
  engine.stop_now();
  EXPECT_EQ(bodies("out"), "left");
  EXPECT_TRUE(mock("polled").bodies().empty());
  EXPECT_FALSE(log->contains("abandoned"));
}

TEST_F(RoutingSteps, AStoreKeepsCharsetsAndStreams) {
  yaml = store;
  route("out", "direct:out", "{claimCheck: {operation: GetAndRemove, store: s}}");
  start_with("{claimCheck: {operation: Set, store: s}}");
  const auto round_trip = [&](Exchange exchange) {
    const Value ticket = engine.send_now("direct:in", std::move(exchange)).message.body;
    return send("direct:out", ticket.to_text() + "\r\n").message.body;
  };
  const Value latin = round_trip(
      Exchange(Message{received_body(Bytes("\xfc"), "text/plain; charset=ISO-8859-1"), {}}));
  EXPECT_EQ(latin.raw(), "\xfc");
  EXPECT_EQ(latin.letters(), "ü");
  const std::vector<std::string> pieces = {"a\n", "b"};
  EXPECT_EQ(round_trip(testing::streamed(std::make_shared<testing::Pieces>(pieces))).raw(), "a\nb");
  const auto torn = std::make_shared<testing::Pieces>(pieces);
  torn->failure = Error(ErrorKind::transient, "torn");
  EXPECT_TRUE(engine.send_now("direct:in", testing::streamed(torn)).failed());
  EXPECT_TRUE(std::filesystem::is_empty(folder));
}

TEST_F(RoutingSteps, MistakesAreNamedAtLoadTime) {
  const std::map<std::string, std::string> mistakes = {
      {"loadBalance: {steps: [log: a]}", "needs one kind of balancer"},
      {"loadBalance: {failover: {}, steps: [log: a]}", "write `failoverLoadBalancer`"},
      {"loadBalance: {weightedLoadBalancer: {distributionRatio: '1,2'}, steps: [log: a]}",
       "'1,2' is no ratio"},
      {"loadBalance: {weightedLoadBalancer: {distributionRatio: 0}, steps: [log: a]}",
       "'0' is no ratio"},
      {"claimCheck: {operation: Pop, filter: bdy}", "'bdy' is no rule"},
      {"claimCheck: {operation: Pop, store: s}", "a store has no stack"},
      {"claimCheck: {operation: Set, store: s, key: k}", "makes its own tickets"},
      {"sort: {comparator: none}", "there is no comparator 'none'"},
      {"poll: 'log:a'", "use enrich"},
      {"poll: '${body}'", "would choose the kind of endpoint"},
      {"enrich: {constant: 'seda:a?sise=1'}", "did you mean 'size'"},
      {"transform: {to-type: a}", "use transformDataType"},
      {"transformDataType: {toType: pdf}", "no transformer makes the data type 'pdf'"}};
  std::string steps;
  for (const auto& mistake : mistakes) steps += "{" + mistake.first + "},";
  yaml = store;
  route("main", "direct:in", steps);
  const std::string problems = build();
  for (const auto& [step, text] : mistakes)
    EXPECT_NE(problems.find(text), std::string::npos) << step;
}

}  // namespace
}  // namespace drom
