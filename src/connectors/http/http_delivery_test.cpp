// Sends after which a store forgets its message (spi/deliveries.hpp).
#include "support/receiver_fixture.hpp"

namespace drom {
namespace {

using HttpDelivery = testing::ReceiverTest;

struct Way {
  std::string name, from, steps;
};

class DeliveryToAQuery : public HttpDelivery, public ::testing::WithParamInterface<Way> {};

TEST_P(DeliveryToAQuery, CarriesTheBody) {
  bean("name: sagas, type: drom.sqlSagaService");
  bean("name: groups, type: drom.sqlAggregationRepository");
  route(GetParam().from, GetParam().steps);
  if (GetParam().name == "CalledRoute") route("direct:send", "{to: '@/got?code=1'}");
  start("outbox: sends");
  send(GetParam().from, "order");
  EXPECT_EQ(got(1, ""), Texts{"order"});
  EXPECT_EQ(got(1, "CamelHttpMethod"), Texts{"POST"});
}

INSTANTIATE_TEST_SUITE_P(
    All, DeliveryToAQuery,
    ::testing::Values(
        Way{"Relay", "outbox:events", "{to: '@/got?code=1'}, {log: sent}"},
        Way{"Parameters", "outbox:events", "{to: {uri: '@/got', parameters: {code: 1}}}"},
        Way{"ComputedPath", "outbox:events", "{toD: '@/got/${body}?code=1'}"},
        Way{"CalledRoute", "outbox:events", "{to: 'direct:send'}"},
        Way{"Choice", "seda:work?durable=true",
            "{choice: {when: [{simple: '${body} != 1', steps: [{to: '@/got?code=1'}]}], "
            "otherwise: {steps: [{to: '@/got?code=2'}]}}}"},
        Way{"Captured", "direct:in",
            "{transacted: {steps: [{to: 'outbox:other'}, {to: {uri: '@/got?code=1', pattern: InOnly}}]}}"},
        Way{"Saga", "direct:in",
            "{saga: {name: s, correlation: {constant: one}, steps: [{sagaStep: {name: a, action: "
            "'@/got?code=1'}}]}}"},
        Way{"Group", "direct:in",
            "{aggregate: {correlationExpression: {constant: all}, completionSize: 1, "
            "aggregationStrategy: UseLatest, aggregationRepository: groups, steps: [{to: '@/got?code=1'}]}}"}),
    [](const auto& way) { return way.param.name; });

class WrittenMethod : public DeliveryToAQuery {};

TEST_P(WrittenMethod, IsSent) {
  bean("name: sagas, type: drom.sqlSagaService");
  route("direct:in", "{setHeader: {name: CamelHttpMethod, constant: put}}, " + GetParam().steps);
  start("outbox: sends");
  send("direct:in", "order");
  EXPECT_EQ(got(1, ""), Texts{"order"});
  EXPECT_EQ(got(1, "CamelHttpMethod"), Texts{"PUT"});
}

INSTANTIATE_TEST_SUITE_P(
    All, WrittenMethod,
    ::testing::Values(
        Way{"Plain", "", "{to: '@/got?code=1'}"},
        Way{"Split", "", "{split: {simple: '${body}', steps: [{toD: '@/got/${body}'}]}}"},
        Way{"Captured", "",
            "{transacted: {steps: [{to: 'outbox:other'}, {to: {uri: '@/got', pattern: InOnly}}]}}"},
        Way{"Saga", "",
            "{saga: {name: s, correlation: {constant: one}, steps: [{sagaStep: {name: a, action: "
            "'@/got'}}]}}"}),
    [](const auto& way) { return way.param.name; });

TEST_F(HttpDelivery, ACapturedSendRefusesASetPathAsADirectOneDoes) {
  route("direct:in",
        "{setHeader: {name: CamelHttpPath, constant: /a}}, {transacted: {steps: [{to: "
        "'outbox:other'}, {to: {uri: '@/got', pattern: InOnly}}]}}");
  EXPECT_NE(build("outbox: sends").find("E0510"), std::string::npos);
  ASSERT_TRUE(engine.start_now().ok());
  send("direct:in", "order");
  const auto refused = [&] { return log->contains("CamelHttpPath, which steers no request"); };
  EXPECT_TRUE(engine.drive_until(refused, milliseconds(120'000)));
  EXPECT_EQ(mock("got").count(), 0U);
}

TEST_F(HttpDelivery, AValueStaysInItsSegmentWithEscapeSlashes) {
  route("direct:in", "{toD: {uri: '@/got/${body}', escapeSlashes: true}}");
  start();
  send("direct:in", "a/b");
  EXPECT_EQ(got(1, "CamelHttpPath"), Texts{"/got/a%2Fb"});
}

TEST_F(HttpDelivery, AFirstDeleteThatFindsNothingFails) {
  route("platform-http:/gone", "{setHeader: {name: CamelHttpResponseCode, constant: 404}}");
  yaml +=
      "- errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead', redeliveryPolicy: "
      "{maximumRedeliveries: 2, redeliveryDelay: 0}}}\n";
  yaml +=
      "- from: {uri: 'outbox:events', suppressWarnings: unsafe-combination, "
      "steps: [{to: '@/gone?httpMethod=DELETE'}, {log: deleted}]}\n";
  route("seda:work?durable=true", "{to: '@/gone?httpMethod=DELETE'}, {log: deleted}");
  start();
  send("outbox:events", "a");
  send("seda:work?durable=true", "b");
  EXPECT_EQ(got(2, "", "dead").size(), 2U);
  EXPECT_FALSE(log->contains("deleted"));
}

TEST_F(HttpDelivery, ARepeatedDeleteThatFindsNothingEndsAStoredMessageAndFailsAnyOther) {
  route("platform-http:/gone",
        "{setHeader: {name: CamelHttpResponseCode, simple: \"${variable.global:status} ?: 500\"}}, "
        "{setVariable: {name: 'global:status', constant: 404}}");
  route("outbox:events", "{to: '@/gone?httpMethod=DELETE&maxRetries=0'}, {log: deleted}");
  route("direct:in", "{to: '@/gone?httpMethod=DELETE&maxRetries=0'}");
  start();
  send("outbox:events", "order");
  EXPECT_TRUE(engine.drive_until([&] { return log->contains("deleted"); }, milliseconds(120'000)));
  EXPECT_TRUE(send("direct:in", "order").failed());
}

// The number of ways doubles with each route, so no test of each way would end.
TEST_F(HttpDelivery, IsFoundBehindManyBranchingRoutes) {
  route("outbox:events", "{to: 'direct:0'}");
  for (int i = 0; i < 40; ++i) {
    const std::string next = "steps: [{to: 'direct:" + std::to_string(i + 1) + "'}]";
    route("direct:" + std::to_string(i),
          "{choice: {when: [{simple: '${body} == 1', " + next + "}], otherwise: {" + next + "}}}");
  }
  route("direct:40", "{to: '@/got?code=1'}");
  start();
  send("outbox:events", "order");
  EXPECT_EQ(got(1, ""), Texts{"order"});
}

TEST_F(HttpDelivery, ADeadLetterCarriesItsBody) {
  yaml += "- errorHandler: {deadLetterChannel: {deadLetterUri: '@/got?code=1'}}\n";
  route("direct:in", "{throwException: {exceptionType: data, message: bad}}");
  start();
  send("direct:in", "order");
  EXPECT_EQ(got(1, ""), Texts{"order"});
}

TEST_F(HttpDelivery, OtherCallsStayGetOrAreRefused) {
  route("direct:in", "{to: '@/got?q=1'}");
  route("outbox:events",
        "{to: {uri: '@/got?q=1', variableReceive: v}}, {toD: '@/got?q=${body}&httpMethod=GET'}");
  start();
  EXPECT_TRUE(send("direct:in", "order").failed());
  EXPECT_TRUE(log->contains("the body is not sent"));
  send("direct:in", "");
  send("outbox:events", "");
  EXPECT_EQ(got(3, "CamelHttpMethod"), Texts(3, "GET"));
}

TEST_F(HttpDelivery, WarnsAtLoadWhereItCanBeALookUp) {
  route("outbox:a", "{to: '@/got?q=1'}, {to: 'mock:next'}");
  route("outbox:b", "{toD: '@/got?q=${body}'}");
  route("outbox:c", "{to: 'mock:first'}, {to: 'direct:ping'}");
  route("direct:ping", "{to: '@/got?q=1'}");
  EXPECT_NE(build().find("httpMethod=POST"), std::string::npos);
  EXPECT_EQ(engine.diagnostics().items().size(), 3U);
  EXPECT_FALSE(engine.diagnostics().has_errors());
}

TEST_F(HttpDelivery, TellsThatAnEmptyAnswerHasTakenTheBody) {
  route("platform-http:/empty", "{setHeader: {name: CamelHttpResponseCode, constant: 204}}");
  route("outbox:events", "{to: '@/empty'}, {to: '@/got'}");
  start();
  send("outbox:events", "order");
  EXPECT_TRUE(
      engine.drive_until([&] { return log->contains("an empty answer"); }, milliseconds(60'000)));
}

class RelayWithFallback : public HttpDelivery {
 protected:
  // The receiver fails once.
  void relay(const std::string& fallback) {
    bean(
        "name: p, type: drom.resilience, properties: {fallback: 'direct:fallback', maxRetries: 0}");
    route("direct:fallback", fallback);
    route("outbox:events", "{to: '@/got?resilience=p'}");
    start();
    mock("got").fail_next(1, Error(ErrorKind::transient, "busy"));
    send("outbox:events?key=k", "first");
    send("outbox:events?key=k", "second");
  }
};

TEST_F(RelayWithFallback, AMereAnswerDoesNotEndTheEvent) {
  relay("{setBody: {constant: unknown}}");
  EXPECT_EQ(got(2, ""), (Texts{"first", "second"}));
}

TEST_F(RelayWithFallback, OneThatPassesItOnDoes) {
  relay("{to: 'mock:other'}");
  EXPECT_EQ(got(1, ""), Texts{"second"});
  EXPECT_EQ(got(1, "", "other"), Texts{"first"});
}

TEST_F(RelayWithFallback, OneThatStopsItDoes) {
  relay("{stop: {}}");
  EXPECT_EQ(got(1, ""), Texts{"second"});
}

}  // namespace
}  // namespace drom
