// What the planner and the steps put into the route graph.
#include "spi/route_graph.hpp"

#include "support/engine_fixture.hpp"

namespace drom {
namespace {

class RouteGraphTest : public testing::EngineTest {
 protected:
  const RouteGraph& graph() { return RouteGraph::of(engine.context()); }
  // The ids of the routes with this fact.
  std::string routes_with(bool Downstream::* fact) {
    std::string out;
    for (const auto& [id, route] : graph().routes())
      if (route.downstream.*fact) out += id + " ";
    return out;
  }
  std::string reached(const std::string& from, bool computed) {
    std::string out;
    for (const auto& [id, upstream] : graph().reach(from, computed))
      out += id + (upstream.splits ? "(split) " : " ");
    return out;
  }

  const std::string unit = "{transacted: {steps: [{log: x}]}}";
};

TEST_F(RouteGraphTest, FindsUnitsInAllStepsAndInCalledRoutes) {
  route("a", "seda:plain", "{log: x}, {to: 'direct:plain'}");
  route("b", "seda:own", "{filter: {constant: true, steps: [" + unit + "]}}");
  route("c", "seda:calls", "{to: 'direct:middle?failIfNoConsumers=false'}");
  route("d", "direct:middle", "{to: 'direct:middle'}, {to: 'direct:end'}");
  route("e", "direct:end", unit);
  route("f", "direct:plain",
        "{to: 'direct:plain'}, {to: 'direct:nobody?failIfNoConsumers=false'}, {to: 'seda:end'}");
  route("g", "seda:end", unit);
  ASSERT_EQ(build(), "");
  EXPECT_EQ(routes_with(&Downstream::opens_unit), "b c d e g ");
}

TEST_F(RouteGraphTest, FindsUnitsHoweverTheCallIsWritten) {
  route("a", "seda:a", "{to: {uri: direct, parameters: {name: unit}}}");
  route("b", "seda:b", "{to: {uri: direct, parameters: {name: other}}}");
  route("c", "seda:c", "{to: 'direct:{{absent:unit}}'}");
  route("d", "seda:d", "{toD: 'direct:unit'}");
  route("e", "seda:e", "{toD: 'direct:${body}'}");
  route("f", "seda:f", "{wireTap: 'direct:unit'}");
  route("g", "seda:g", "{toD: 'direct://unit'}");
  route("h", "seda:h", "{toD: {uri: direct, parameters: {name: unit}}}");
  route("other", "direct:other", "{log: x}");
  route("unit", "direct://unit", unit);
  ASSERT_EQ(build(), "");
  EXPECT_EQ(routes_with(&Downstream::opens_unit), "a c d f g h unit ");
}

TEST_F(RouteGraphTest, LeavesOutTheUnitsOfErrorHandlers) {
  yaml = "- onException: {exception: [java.lang.Exception], steps: [{to: 'direct:unit'}, " + unit +
         "]}\n";
  route("a", "seda:a", "{log: x}");
  route("unit", "direct:unit", unit);
  ASSERT_EQ(build(), "");
  EXPECT_EQ(routes_with(&Downstream::opens_unit), "unit ");
  EXPECT_EQ(reached("a", false), "a unit ");
}

TEST_F(RouteGraphTest, FindsStreamingSplitsInCalledRoutes) {
  route("a", "seda:a", "{to: 'direct:streams'}");
  route("b", "seda:b", "{split: {simple: '${body}', streaming: false, steps: [{log: x}]}}");
  route("c", "direct:streams", "{split: {simple: '${body}', streaming: true, steps: [{log: x}]}}");
  ASSERT_EQ(build(), "");
  EXPECT_EQ(routes_with(&Downstream::splits_stream), "a c ");
}

TEST_F(RouteGraphTest, PassesASplitOnToTheCalledRoutes) {
  route("a", "seda:a", "{to: 'direct:b'}, {to: 'seda:queue'}");
  route("b", "direct:b", "{split: {simple: '${body}', steps: [{to: 'direct:c'}]}}");
  route("c", "direct:c", "{to: 'direct:b'}");
  route("queue", "seda:queue", "{log: x}");
  ASSERT_EQ(build(), "");
  EXPECT_EQ(reached("a", false), "a b c(split) ");
}

TEST_F(RouteGraphTest, LetsAComputedCallReachTheRoutesThatNoStepNames) {
  route("a", "seda:a", "{toD: 'direct:${body}'}");
  route("b", "seda:b", "{to: 'direct:named'}");
  route("named", "direct:named", "{log: x}");
  route("unnamed", "direct:unnamed", "{log: x}");
  ASSERT_EQ(build(), "");
  EXPECT_EQ(reached("a", false), "a unnamed ");
  EXPECT_EQ(reached("a", true), "a named unnamed ");
  EXPECT_EQ(reached("b", true), "b named ");
}

TEST_F(RouteGraphTest, DoesNotGrowWhileMessagesRun) {
  route("a", "direct:a", "{toD: 'mock:${body}'}");
  start();
  const size_t built = graph().next_call();
  send("direct:a", "x");
  RouteGraph::add_call(engine.context(), {.source = "direct:a"});
  EXPECT_EQ(bodies("x"), "x");
  EXPECT_EQ(graph().next_call(), built);
}

}  // namespace
}  // namespace drom
