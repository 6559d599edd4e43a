// One trace across HTTP, tables and restarts.
#include <boost/asio/ip/tcp.hpp>

#include "engine/spans_fixture.hpp"
#include "spi/trace_context.hpp"

namespace drom {
namespace {

class TracePropagationTest : public testing::SpansTest {
 protected:
  TracePropagationTest() {
    without_steps();
    seen.foreign_parent = kCaller;
  }
  // The address of the engine's own HTTP server.
  std::string own_server() {
    boost::asio::io_context io;
    const boost::asio::ip::tcp::acceptor free(io, {boost::asio::ip::address_v4::loopback(), 0});
    const std::string port = std::to_string(free.local_endpoint().port());
    properties->properties["drom.http.port"] = port;
    properties->properties["drom.http.host"] = "127.0.0.1";
    return "http://127.0.0.1:" + port;
  }
  static Headers from_caller(const std::string& flags = "01") {
    Headers out;
    out.set("traceparent", "00-0af7651916cd43dd8448eb211c80319c-00000000000000c1-" + flags,
            HeaderOrigin::request);
    out.set("tracestate", "shop=1", HeaderOrigin::request);
    return out;
  }
  void await(std::string_view name, size_t count) {
    ASSERT_TRUE(
        engine->drive_until([&] { return mock(name).count() >= count; }, milliseconds(120'000)));
    pass(milliseconds(10));
  }
  std::string header_at(std::string_view name, std::string_view header) {
    return std::string(mock(name).received(0).message.headers.text(header));
  }

  static constexpr uint64_t kCaller = 0xc1;
};

TEST_F(TracePropagationTest, CrossesHttpAndTheOutboxAndARestart) {
  const std::string server = own_server();
  database();
  route("client", "direct:client", "{to: '" + server + "/in?skipRequestHeaders=true'}");
  route("accept", "platform-http:/in", "{transacted: {steps: [{to: 'outbox:o?headers=none'}]}}");
  start();
  const Exchange reply = send("direct:client", "x", from_caller("00"));
  ASSERT_FALSE(reply.failed()) << reply.error->message();
  for (const Headers::Entry& entry : reply.message.headers)
    EXPECT_TRUE(!entry.first.starts_with("trace") || entry.origin == HeaderOrigin::request);
  route("relay", "outbox:o", "{to: 'mock:out'}");
  Error refusal(ErrorKind::transient, "not this one");
  refusal.blame = Blame::message;  // an outage costs no attempt
  before_start = [&] { mock("out").fail_next(1, refusal); };
  start();
  await("out", 1);
  EXPECT_EQ(seen.tree(kCaller), "route:client\n send:" + server + R"(/in
  route:accept
   send:outbox:o
    route:relay failed
     send:mock:out failed
    route:relay #2
     send:mock:out
)");
  EXPECT_EQ(header_at("out", "tracestate"), "shop=1");
  for (const auto& span : seen.spans) {
    EXPECT_FALSE(span.context.sampled);
    EXPECT_EQ(span.remote_parent, span.name.starts_with("route:")) << span.name;
  }
}

TEST_F(TracePropagationTest, ABadContextBeginsANewTrace) {
  database();
  route("a", "direct:a", "{to: 'outbox:o'}");
  route("relay", "outbox:o", "{to: 'mock:out'}");
  start();
  const Exchange after = send("direct:a", "x", from_caller("1"));
  EXPECT_TRUE(after.message.headers.text("traceparent").ends_with("c1-1"));
  await("out", 1);
  EXPECT_EQ(seen.tree(), "route:a\n send:outbox:o\n  route:relay\n   send:mock:out\n");
  EXPECT_EQ(header_at("out", "traceparent"), to_traceparent(seen.spans.front().context));
  EXPECT_EQ(header_at("out", "tracestate"), "");
}

TEST_F(TracePropagationTest, WithoutATracerNothingIsAdded) {
  seen.needs_ids = false;
  database();
  route("a", "direct:a", "{to: 'outbox:o'}");
  route("relay", "outbox:o", "{to: 'mock:out'}");
  start();
  send("direct:a");
  await("out", 1);
  EXPECT_EQ(header_at("out", "traceparent"), "");
}

TEST_F(TracePropagationTest, ASendAfterTheCommitStaysInTheTrace) {
  const std::string server = own_server();
  database();
  route("a", "direct:a",
        "{transacted: {steps: [{to: {uri: '" + server + "/in', pattern: InOnly}}]}}");
  route("in", "platform-http:/in", "{to: 'mock:out'}");
  start();
  send("direct:a");
  EXPECT_EQ(seen.tree(), "route:a\n send:" + server + "/in\n  route:in\n   send:mock:out\n");
}

TEST_F(TracePropagationTest, ACapturedSendBelongsToItsRelay) {
  const std::string server = own_server();
  database("", "outbox: sends,");
  route("a", "direct:a",
        "{transacted: {steps: [{to: 'sql:delete from t'}, {to: {uri: '" + server +
            "/in', pattern: InOnly}}]}}");
  route("in", "platform-http:/in", "{to: 'mock:out'}");
  start();
  send("direct:a");
  await("out", 1);
  pass();
  EXPECT_EQ(seen.tree(),
            "route:a\n send:sql:delete from t\n send:outbox:sends\n  route:outbox-sends\n   send:" +
                server + "/in\n    route:in\n     send:mock:out\n");
  EXPECT_EQ(seen.named("send:" + server + "/in").at(0).route, "outbox-sends");
}

TEST_F(TracePropagationTest, CrossesADurableQueueAndADurableGroup) {
  database(", {name: groups, type: drom.sqlAggregationRepository}");
  route("a", "direct:a", "{split: {tokenize: ',', steps: [{to: 'seda:q?durable=true'}]}}");
  start();
  send("direct:a", "1,2");
  route("q", "seda:q?durable=true",
        "{aggregate: {correlationExpression: {constant: k}, aggregationStrategy: GroupedBody, "
        "aggregationRepository: groups, completionSize: 2, steps: [{to: 'mock:out'}]}}");
  start();
  await("out", 1);
  const auto group = seen.named("group:aggregate1").at(0);
  EXPECT_EQ(group.links.size(), 2U);
  for (const auto& span : seen.spans) EXPECT_EQ(span.context.trace, group.context.trace);
  EXPECT_FALSE(mock("out").received(0).properties.find("drom.trace"));
  EXPECT_EQ(header_at("out", "traceparent"), "");
}

TEST_F(TracePropagationTest, ARecoveredSagaContinuesItsTrace) {
  database(", {name: sagas, type: drom.sqlSagaService}");
  route("a", "direct:a",
        "{saga: {name: order, correlation: {constant: k}, steps: [{sagaStep: {name: hold, action: "
        "'mock:hold', compensation: 'mock:undo'}}, {sagaWait: {name: paid}}, {sagaStep: {name: "
        "ship, transacted: true, maxAttempts: 1, steps: [{throwException: {exceptionType: data, "
        "message: no}}]}}]}}");
  route("paid", "direct:paid", "{to: 'saga:signal?name=order&event=paid&correlation=k'}");
  start();
  EXPECT_FALSE(send("direct:a", "x").message.headers.find("traceparent"));
  start();
  send("direct:paid");
  await("undo", 1);
  EXPECT_EQ(seen.tree(seen.named("route:a").at(0).context.id), R"(sagaStep:hold/action
 send:mock:hold
sagaStep:ship/action rolled_back
sagaStep:hold/compensation
 send:mock:undo
)");
}

TEST_F(TracePropagationTest, CallsOfOneEndpointKeepTheNamesOfTheirSteps) {
  database(", {name: sagas, type: drom.sqlSagaService}");
  route("both", "direct:both", "{setBody: {constant: y}}");
  route("a", "direct:a",
        "{saga: {name: order, correlation: {constant: k}, steps: [{sagaStep: {name: hold, action: "
        "'direct:both', compensation: 'direct:both'}}, {sagaStep: {name: ship, action: "
        "'direct:both'}}]}}");
  start();
  send("direct:a");
  EXPECT_EQ(seen.named("sagaStep:hold/action").size(), 1U);
  EXPECT_EQ(seen.named("sagaStep:ship/action").size(), 1U);
}

TEST_F(TracePropagationTest, AStoredSagaBlockIsCompensatedInItsTrace) {
  database(", {name: sagas, type: drom.sqlSagaService}");
  route("a", "direct:a",
        "{saga: {compensation: 'mock:undo', steps: [{throwException: {exceptionType: data, "
        "message: no}}]}}");
  start();
  send("direct:a");
  await("undo", 1);
  EXPECT_EQ(seen.tree(), "route:a failed\n send:mock:undo\n");
}

}  // namespace
}  // namespace drom
