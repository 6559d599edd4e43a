#include "otel/span_encoder.hpp"

#include "chaos/http_io.hpp"
#include "spi/span_names.hpp"
#include "spi/trace_context.hpp"
#include "support/engine_fixture.hpp"

namespace drom::otel {
namespace {

// Keeps each span of an engine as one line: name, kind, attributes and status.
class SpanLines : public drom::testing::EngineTest, public Observer {
 protected:
  bool wants(const StepPlace& place) const override { return is_exported(place, all_steps); }
  void ended(const StepPlace& place, const Exchange& passed, const Span& span) override {
    const auto& properties = dynamic_cast<const EngineProperties&>(engine.context().properties());
    std::string item;
    SpanEncoder(properties, limits).encode(place, passed, span, item);
    last = read_field(item, Envelope::kItemField).bytes;
    lines.push_back(line_of(last));
  }
  static std::string line_of(std::string_view span) {
    std::string out = std::string(read_field(span, 5).bytes) + " |" +
                      std::to_string(read_field(span, 6).number) + "|";
    for (const WireField& pair : read_fields(span, 9)) {
      const std::string_view name = read_field(pair.bytes, 1).bytes;
      const std::string_view value = read_field(pair.bytes, 2).bytes;
      if (name == "drom.route" || name == "drom.step" || name == "drom.failed_at") continue;
      out.append(" ").append(name).append("=").append(read_field(value, 1).bytes);
      if (!read_fields(value, 3).empty()) out += std::to_string(read_field(value, 3).number);
    }
    const std::string_view status = read_field(span, 15).bytes;
    if (read_field(status, 3).number == 2) out.append(" ! ").append(read_field(status, 2).bytes);
    return out;
  }
  void run(const std::string& steps, const std::string& body = "x") {
    route("main", "direct:in", steps);
    start();
    ObserverBoard::of(engine.context()).add(*this);
    send("direct:in", body);
    ObserverBoard::of(engine.context()).remove(*this);
  }
  // The spans of a source and of a send to `target`, without running them.
  void describe(const std::string& source, const std::string& target) {
    route("main", source, "{to: \"" + target + "\"}");
    ASSERT_EQ(build(), "");
    for (const StepPlace& place : ObserverBoard::of(engine.context()).places())
      if (place.route == "main" && wants(place)) ended(place, exchange, Span());
  }
  bool lacks(const char* scheme) { return !engine.registry().component(scheme); }

  static constexpr const char* kDatabase =
      "- beans: [{name: db, type: drom.sqlite, properties: {file: ':memory:', init: 'create table "
      "t (a unique, b)'}}]\n";
  bool all_steps = false;
  SpanLimits limits;
  Exchange exchange;
  std::string last;
  std::vector<std::string> lines;
};

using Lines = std::vector<std::string>;

TEST_F(SpanLines, PlainStepsAndDirectCallsHaveNoSpans) {
  route("inner", "direct:inner", "{to: 'mock:out'}");
  run("{setBody: {constant: a}}, {split: {simple: '${body}', steps: [{to: 'direct:inner'}]}}");
  EXPECT_EQ(lines,
            (Lines{"to mock:out |1| drom.endpoint=mock:out", "inner |1| drom.endpoint=direct:inner",
                   "split |1|", "main |1| drom.endpoint=direct:in"}));
}

TEST_F(SpanLines, AnOptionGivesEveryStepASpanWithoutItsText) {
  all_steps = true;
  run("{setBody: {constant: private}}");
  EXPECT_EQ(lines.at(0), "setBody |1|");
}

TEST_F(SpanLines, AStatementHasNeitherValuesNorLiterals) {
  yaml = kDatabase;
  run("{to: \"sql:insert or ignore into t /* why */ values (:#${body} || 'it''s', 4.5e3)\"}",
      "private");
  EXPECT_EQ(lines.at(0),
            "INSERT t |3| db.system.name=sqlite db.operation.name=INSERT db.collection.name=t "
            "db.query.summary=INSERT t db.query.text=insert or ignore into t values ($1 || ?, ?) "
            "drom.data_source=db");
}

TEST_F(SpanLines, AFailureSetsTheStatusWithoutSecretsOrQuotations) {
  run("{throwException: {exceptionType: data, message: \"no card '${body}' at "
      "http://u:hunter2@127.0.0.1/a\"}}",
      "4111");
  const std::string& line = lines.back();
  EXPECT_NE(line.find(" error.type=data ! no card ? at http://u:*******@127.0.0.1/a"),
            std::string::npos)
      << line;
}

TEST_F(SpanLines, AHandledFailureDoesNotMarkTheRoute) {
  run("{doTry: {steps: [{split: {simple: '${body}', steps: [{throwException: {exceptionType: data, "
      "message: no}}]}}], doCatch: [{exception: [data], steps: [{log: caught}]}]}}");
  EXPECT_TRUE(lines.at(0).ends_with("! no")) << lines.at(0);
  EXPECT_EQ(lines.back(), "main |1| drom.endpoint=direct:in");
}

TEST(SpanTexts, QuotationsAreLeftOut) {
  EXPECT_EQ(without_quotations("Duplicate entry 'O'Neil' for key 'name' (1062)"),
            "Duplicate entry ?");
  EXPECT_EQ(without_quotations("invalid integer: \"a\" (22P02)"), "invalid integer: ? (22P02)");
  EXPECT_EQ(without_quotations("cut \"in the mid"), "cut ?");
  EXPECT_EQ(without_quotations("the caller's header"), "the caller's header");
}

TEST(SpanTexts, AreValidUtf8AndCutBetweenCharacters) {
  std::string buffer;
  EXPECT_EQ(valid_text("a\xFF\xC3z\xED\xA0", 9, buffer), "a\uFFFD\uFFFDz\uFFFD\uFFFD");
  EXPECT_EQ(valid_text("äöü€", 3, buffer), "äöü");
  EXPECT_EQ(valid_text("€€€€€€€€€€", 2, buffer), "€€");
  EXPECT_EQ(valid_text("abc", 0, buffer), "");
}

TEST_F(SpanLines, LimitsCutAndCount) {
  limits = {.attributes = 3, .links = 2, .value_characters = 4};
  exchange.key = "k\xFF-long";
  exchange.message.headers.set("eventId", "e1");
  const std::vector<SpanContext> members(5, SpanContext{.id = 0x0102});
  ended({.route = "r", .id = "s", .name = "aggregate"}, exchange,
        {.context = {}, .links = members});
  EXPECT_EQ(lines.at(0), "aggregate |1| drom.key=k\uFFFD-l");
  EXPECT_EQ(read_field(last, 10).number, 1U);
  ASSERT_EQ(read_fields(last, 13).size(), 2U);
  EXPECT_EQ(read_field(read_field(last, 13).bytes, 2).bytes, std::string("\0\0\0\0\0\0\1\2", 8));
  EXPECT_EQ(read_field(last, 14).number, 3U);
}

TEST_F(SpanLines, ARefusedGrpcCallFailsOnlyTheClient) {
  if (lacks("grpc")) GTEST_SKIP();
  const std::string port = std::to_string(chaos::free_port());
  const std::string uri = "grpc:127.0.0.1:" + port +
                          "/shop.Orders?protoFile=" DROM_SOURCE_DIR
                          "/src/connectors/grpc/test/shop.proto";
  route("serve", uri, "{setHeader: {name: CamelGrpcStatusCode, constant: NOT_FOUND}}");
  run("{to: '" + uri + "&method=one'}", "{}");
  engine.stop_now();
  EXPECT_EQ(
      lines.at(0),
      "shop.Orders/One |2| rpc.system.name=grpc rpc.method=shop.Orders/One rpc.status_code=NOT_FOUND");
  EXPECT_TRUE(lines.at(1).starts_with(
      "shop.Orders/One |3| rpc.system.name=grpc server.address=127.0.0.1 server.port=" + port +
      " rpc.method=shop.Orders/One rpc.status_code=NOT_FOUND error.type=NOT_FOUND !"))
      << lines.at(1);
}

TEST_F(SpanLines, ASpanHasTheStateOfItsTrace) {
  set_trace(exchange, remote_trace(SpanContext(), "vendor=a"));
  describe("direct:in", "mock:out");
  EXPECT_EQ(read_field(last, 3).bytes, "vendor=a");
}

TEST_F(SpanLines, ASubscriberIsInTheNameOfItsSpans) {
  const messaging::Destination billing{
      .system = "drom.outbox", .name = "orders", .subscription = "billing"};
  EXPECT_EQ(messaging::facts(SpanLevel::route, billing).name, "process orders/billing");
  EXPECT_EQ(messaging::facts(SpanLevel::send, billing).name, "send orders");
}

TEST_F(SpanLines, Kafka) {
  if (lacks("kafka")) GTEST_SKIP();
  exchange.message.headers.set("kafka.partition", 2);
  exchange.message.headers.set("kafka.offset", 70);
  describe("kafka:a?brokers=127.0.0.1:9&groupId=g", "kafka:b?brokers=127.0.0.1:9");
  EXPECT_EQ(lines, (Lines{"process a |5| messaging.system=kafka messaging.operation.name=process "
                          "messaging.operation.type=process messaging.destination.name=a "
                          "messaging.consumer.group.name=g messaging.destination.partition.id=2 "
                          "messaging.kafka.offset=70",
                          "send b |4| messaging.system=kafka messaging.operation.name=send "
                          "messaging.operation.type=send messaging.destination.name=b"}));
}

TEST_F(SpanLines, RabbitMq) {
  if (lacks("rabbitmq")) GTEST_SKIP();
  describe("rabbitmq:x?queues=q&addresses=127.0.0.1:9",
           "rabbitmq:y?routingKey=k&addresses=127.0.0.1:9");
  EXPECT_TRUE(lines.at(0).starts_with("process q |5| messaging.system=rabbitmq")) << lines.at(0);
  EXPECT_TRUE(lines.at(1).starts_with("send y |4|")) << lines.at(1);
  EXPECT_TRUE(lines.at(1).ends_with("messaging.rabbitmq.destination.routing_key=k")) << lines.at(1);
}

TEST_F(SpanLines, JmsAndServiceBus) {
  if (lacks("amqp") || lacks("azure-servicebus")) GTEST_SKIP();
  yaml =
      "- beans: [{name: broker, type: drom.amqp, properties: {brokerUrl: 'amqp://127.0.0.1:9'}}]\n";
  exchange.message.headers.set("JMSMessageID", "ID:1");
  describe("amqp:queue:a",
           "azure-servicebus:b?connectionString=RAW(Endpoint=sb://127.0.0.1:9;"
           "SharedAccessKeyName=app;SharedAccessKey=hunter2)");
  EXPECT_TRUE(lines.at(0).starts_with("process a |5| messaging.system=jms")) << lines.at(0);
  EXPECT_TRUE(lines.at(0).ends_with("messaging.message.id=ID:1")) << lines.at(0);
  EXPECT_EQ(lines.at(1),
            "send b |4| messaging.system=servicebus messaging.operation.name=send "
            "messaging.operation.type=send messaging.destination.name=b server.address=127.0.0.1 "
            "server.port=9");
}

TEST_F(SpanLines, Redis) {
  if (lacks("redis")) GTEST_SKIP();
  describe("redis:127.0.0.1:9?command=SUBSCRIBE&channels=news",
           "redis:127.0.0.1:9?command=GET&key=a");
  EXPECT_TRUE(lines.at(0).starts_with("process news |5| messaging.system=redis")) << lines.at(0);
  EXPECT_EQ(lines.at(1), "GET |3| db.system.name=redis db.operation.name=GET db.namespace=0");
}

}  // namespace
}  // namespace drom::otel
