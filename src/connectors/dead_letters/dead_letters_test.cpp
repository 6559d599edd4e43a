#include "support/work_board.hpp"

namespace drom {
namespace {

using work::Phase;

// Fails until mend() has been called.
constexpr const char* kGate = "to: 'sql:INSERT INTO gate SELECT max(ok) FROM mended?noop=true'";
constexpr const char* kBook = "to: 'sql:INSERT INTO booked VALUES (:#${body})?noop=true'";
constexpr const char* kChannel =
    "- errorHandler: {deadLetterChannel: {deadLetterUri: 'dead-letters:shop'}}\n";
constexpr const char* kCatch =
    "doCatch: [{exception: [java.lang.Exception], steps: [to: 'dead-letters:shop']}]";

class DeadLetters : public testing::OperatedTest {
 protected:
  DeadLetters() {
    database(
        "CREATE TABLE mended (ok INT); CREATE TABLE gate (ok INT NOT NULL); "
        "CREATE TABLE booked (what TEXT)",
        "{name: inbox, type: drom.sqlIdempotentRepository}");
  }

  static std::string once(const std::string& steps) {
    return "idempotentConsumer: {header: eventId, idempotentRepository: inbox, steps: [" + steps +
           "]}";
  }
  void deliver(const std::string& body, const std::string& uri = "seda:in") {
    Exchange exchange(Message{body, {}});
    exchange.message.headers.set("eventId", "e-" + body);
    exchange.key = "customer-7";
    engine.send_now(uri, std::move(exchange));
    pass(milliseconds(1000));
  }
  std::vector<work::Item> letters() { return value(store("dead-letters").list({})).items; }
  work::Item letter() {
    const std::vector<work::Item> all = letters();
    if (all.size() != 1) throw std::runtime_error(std::to_string(all.size()) + " letters");
    return all[0];
  }
  work::Detail shown() { return value(store("dead-letters").show(letter().id)); }
  work::Changed order(const std::string& action, std::optional<work::StoredMessage> edited = {}) {
    work::Changed out =
        value(store("dead-letters").act({action, {letter().id}, "ann", "", std::move(edited)}));
    pass(milliseconds(1000));
    return out;
  }
  void mend() { send("sql:INSERT INTO mended VALUES (1)"); }
  std::string booked() { return ask("SELECT group_concat(what) FROM booked"); }
  // A retry fails as long as the cause lasts, and then delivers.
  void expect_booked_after_retry(const std::string& expected) {
    const work::Item first = letter();
    order("retry");
    EXPECT_EQ(letter().id, first.id);
    EXPECT_EQ(letter().phase, Phase::dead);
    EXPECT_EQ(letter().attempts, 2);
    mend();
    order("retry");
    EXPECT_TRUE(letters().empty());
    EXPECT_EQ(booked(), expected);
  }

  const std::string gate = kGate;
  const std::string book = kBook;
  const std::string mark = "setBody: {simple: '${body}!'}";
};

TEST_F(DeadLetters, KeepsTheMessageAsReceivedAndRetriesItThroughInboxAndTransaction) {
  yaml += kChannel;
  route("other", "seda:other", "stop: {}");
  route("in", "seda:in",
        mark + ", setHeader: {name: half, constant: done}, transacted: {steps: [" +
            once(book + ", " + gate) + "]}");
  start();
  deliver("a");
  const work::Detail detail = shown();
  EXPECT_EQ(detail.messages.at(0).body, "a");
  EXPECT_EQ(Value(detail.messages[0].headers).to_text(), R"({"eventId":"e-a"})");
  EXPECT_EQ(detail.item.key + " " + detail.item.event_id + " " + detail.item.type,
            "customer-7 e-a in");
  EXPECT_NE(detail.item.error.find("gate.ok"), std::string::npos) << detail.item.error;
  EXPECT_EQ(*detail.more.find("source"), Value("seda:in"));
  EXPECT_EQ(booked(), "");
  expect_booked_after_retry("a!");
  deliver("a");
  EXPECT_EQ(booked(), "a!");
}

TEST_F(DeadLetters, AnEditThatFailsTooGivesTheNewReason) {
  yaml += kChannel;
  route("in", "seda:in",
        "unmarshal: {json: {}}, setBody: {simple: '${body[n]}'}, " + book + "," + gate);
  start();
  deliver("{\"n\": 1.10");
  const std::string reason = letter().error;
  order("edit", work::StoredMessage{"{\"n\": 9007199254740993}"});
  EXPECT_NE(letter().error, reason);
  EXPECT_EQ(*shown().more.find("kind"), Value("data"));
  EXPECT_EQ(shown().originals.at(0).body, "{\"n\": 1.10");
  EXPECT_EQ(booked(), "9007199254740993");
  EXPECT_EQ(order("discard").count, 1);
  EXPECT_TRUE(letters().empty());
}

TEST_F(DeadLetters, AFailureInACalledRouteRetriesFromTheSource) {
  route("in", "seda:in", mark + ", to: 'direct:check', " + book);
  route("check", "direct:check", mark + ", " + gate,
        "errorHandler: {deadLetterChannel: {deadLetterUri: 'dead-letters:shop'}},");
  start();
  deliver("a");
  EXPECT_EQ(letter().type, "in");
  expect_booked_after_retry("a!!");
}

TEST_F(DeadLetters, FailedPartsAreOneLetterAndOnlyTheirKeysAreForgotten) {
  yaml += kChannel;
  route("in", "seda:in",
        once("split: {tokenize: ',', steps: [idempotentConsumer: {simple: '${body}', "
             "idempotentRepository: inbox, steps: [filter: {simple: \"${body} contains 'x'\", "
             "steps: [" +
             gate + "]}, " + book + "]}]}"));
  start();
  deliver("a,x1,b,x2");
  EXPECT_EQ(shown().messages.at(0).body, "a,x1,b,x2");
  EXPECT_EQ(booked(), "a,b");
  expect_booked_after_retry("a,b,x1,x2");
}

TEST_F(DeadLetters, WorksInOnExceptionBeforeFurtherSteps) {
  yaml +=
      "- onException: {exception: [rejected], handled: {constant: 'true'}, "
      "steps: [to: 'dead-letters:shop', to: 'mock:told']}\n";
  route("in", "seda:in", mark + ", " + gate + ", " + book);
  start();
  deliver("a");
  EXPECT_EQ(bodies("told"), "a!");
  expect_booked_after_retry("a!");
}

TEST_F(DeadLetters, ALetterFromDoCatchIsNoDuplicate) {
  route("in", "seda:in", once("doTry: {steps: [" + gate + ", " + book + "], " + kCatch + "}"));
  start();
  deliver("a");
  expect_booked_after_retry("a");
}

TEST_F(DeadLetters, ALetterInsideATransactionRollsItBackAndStays) {
  route("in", "seda:in",
        "transacted: {steps: [" + once(book + ", doTry: {steps: [" + gate + "], " + kCatch + "}") +
            "]}, to: 'mock:after'");
  start();
  deliver("a");
  EXPECT_EQ(booked() + bodies("after"), "");
  expect_booked_after_retry("a");
  EXPECT_EQ(bodies("after"), "a");
}

TEST_F(DeadLetters, ServesAsTheDeadLetterUriOfABlock) {
  route("in", "seda:in",
        mark + ", transacted: {deadLetterUri: 'dead-letters:shop', steps: [" + book + ", " + gate +
            "]}");
  start();
  deliver("a");
  expect_booked_after_retry("a!");
}

TEST_F(DeadLetters, AGroupIsKeptWholeAndNeverRunsThroughTheFirstSteps) {
  yaml += kChannel;
  route("in", "seda:in",
        mark +
            ", aggregate: {correlationExpression: {constant: all}, completionSize: 2, "
            "aggregationStrategy: GroupedBodyAggregationStrategy, steps: [" +
            gate + "]}");
  start();
  deliver("a");
  deliver("b");
  EXPECT_EQ(shown().messages.at(0).body, R"(["a!","b!"])");
  EXPECT_EQ(shown().item.barred, (std::vector<std::string>{"retry", "edit"}));
  EXPECT_EQ(order("retry").refused,
            std::vector<std::string>{"cannot retry 1: no route has received it in this form"});
}

TEST_F(DeadLetters, AQueuedPartIsALetterOfItsOwnUnlessItsCallerWaits) {
  yaml += kChannel;
  route("in", "seda:in", "split: {tokenize: ',', steps: [to: 'seda:part']}");
  route("ask", "seda:ask", "to: {uri: 'seda:part', pattern: InOut}, " + book);
  route("part", "seda:part",
        "filter: {simple: \"${body} == 'x'\", steps: [" + gate + "]}, " + book);
  start();
  deliver("a,x");
  expect_booked_after_retry("a,x");
  send("sql:DELETE FROM mended");
  deliver("x", "seda:ask");
  EXPECT_EQ(order("retry").count, 0);
}

TEST_F(DeadLetters, TheSourceKeepsAMessageWhoseLetterCannotBeWritten) {
  yaml += kChannel;
  route("in", "seda:in?durable=true", gate);
  start();
  send("sql:CREATE UNIQUE INDEX one_row ON drom_timer (size)");
  deliver("a", "seda:in?durable=true");
  EXPECT_TRUE(letters().empty());
  EXPECT_EQ(value(store("timer").list({})).items.at(0).phase, Phase::retrying);
  send("sql:DROP INDEX one_row");
  pass();
  EXPECT_EQ(letter().event_id, "e-a");
  EXPECT_TRUE(value(store("timer").list({})).items.empty());
}

TEST_F(DeadLetters, WaitsWhileItsRouteIsSuspended) {
  yaml += kChannel;
  route("in", "seda:in", gate + ", " + book);
  start();
  deliver("a");
  mend();
  send("controlbus:route?routeId=in&action=suspend");
  order("retry");
  EXPECT_EQ(letter().error, "its route 'in' is not running");
  send("controlbus:route?routeId=in&action=resume");
  pass();
  EXPECT_EQ(booked(), "a");
}

TEST_F(DeadLetters, NamesTheTraceOfItsMessage) {
  yaml += kChannel;
  route("in", "seda:in", gate);
  start();
  const std::string trace = "0af7651916cd43dd8448eb211c80319c";
  Exchange exchange;
  exchange.message.headers.set("traceparent", "00-" + trace + "-b7ad6b7169203331-01");
  engine.send_now("seda:in", std::move(exchange));
  pass();
  EXPECT_EQ(shown().item.trace_id, trace);
}

TEST_F(DeadLetters, NoRouteCanReadThem) {
  route("in", "dead-letters:shop", "stop: {}");
  EXPECT_NE(build().find("no route can start with 'dead-letters:shop'"), std::string::npos);
}

}  // namespace
}  // namespace drom
