// When aggregate and resequence acknowledge, on a source that redelivers like a partitioned log.
#include "drom/spi/aggregation_strategy.hpp"
#include "support/dice.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;

struct Broker {
  enum class State : uint8_t { waiting, out, done };
  struct Record {
    std::string body;
    State state = State::waiting;
  };
  ConsumerTraits traits{.keyed = true, .poll_max = 3, .unsettled_max = 8};
  std::vector<Record> records;
  std::function<void(const std::string&)> on_done;
  bool disconnects = false;
  bool revoked = false;
  int failures = 0;
};

class BrokerConsumer final : public Consumer {
 public:
  explicit BrokerConsumer(BuildContext& context)
      : broker_(*context.registry().find<Broker>("broker")), clock_(context.clock()) {}
  ConsumerTraits traits() const override { return broker_.traits; }
  async<Result<void>> open() override {
    stopped_ = false;
    co_return Result<void>();
  }
  async<Result<Batch>> poll(size_t max) override {
    co_await clock_.sleep(50ms);
    if (std::exchange(broker_.disconnects, false)) co_return Error(ErrorKind::not_connected, "cut");
    Batch batch;
    for (size_t i = 0; i < broker_.records.size() && batch.size() < max; ++i) {
      Broker::Record& record = broker_.records[i];
      if (record.state != Broker::State::waiting || stopped_ || broker_.revoked) continue;
      record.state = Broker::State::out;
      batch.emplace_back(Message{Value(record.body), {}}).delivery = i;
      batch.back().key = "k";
    }
    co_return batch;
  }
  bool wants(const Exchange&) const override { return !broker_.revoked; }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const auto& [exchange, outcome] : receipts) {
      Broker::Record& record = broker_.records[exchange.delivery];
      EXPECT_EQ(record.state, Broker::State::out);
      record.state = outcome == Outcome::done ? Broker::State::done : Broker::State::waiting;
      if (outcome == Outcome::failed) ++broker_.failures;
      if (outcome == Outcome::done && broker_.on_done) broker_.on_done(record.body);
    }
    co_return Result<void>();
  }
  void stop() override { stopped_ = true; }
  async<> close() override {
    for (const auto& record : broker_.records) EXPECT_NE(record.state, Broker::State::out);
    co_return;
  }

 private:
  Broker& broker_;
  Clock& clock_;
  bool stopped_ = false;
};

class BrokerEndpoint final : public Endpoint {
 public:
  explicit BrokerEndpoint(BuildContext& context) : context_(context) {}
  static ConfigSpec spec() {
    ConfigSpec out;
    out.name = "broker";
    out.syntax = "broker:name";
    out.options = {{.name = "name", .path = true}};
    out.consumes = true;
    return out;
  }
  static Result<std::unique_ptr<Endpoint>> make(const Config&, BuildContext& context) {
    return std::unique_ptr<Endpoint>(std::make_unique<BrokerEndpoint>(context));
  }
  std::string uri() const override { return "broker:in"; }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    return std::unique_ptr<Consumer>(std::make_unique<BrokerConsumer>(context_));
  }

 private:
  BuildContext& context_;
};

std::string group(const std::string& options, const std::string& steps = "{to: 'mock:out'}",
                  const std::string& strategy = "String") {
  return "{aggregate: {correlationExpression: {constant: all}, aggregationStrategy: " + strategy +
         ", " + options + ", steps: [" + steps + "]}}";
}

class AggregateTest : public testing::EngineTest {
 protected:
  void start_with(const std::string& steps) {
    engine.registry().bind("broker", broker);
    engine.registry().add(ComponentInfo{"broker", BrokerEndpoint::spec, BrokerEndpoint::make});
    route("main", "broker:in", steps);
    start();
  }
  void offer(std::string_view letters) {
    for (const char letter : letters) broker->records.push_back({std::string(1, letter)});
    pass(2s);
  }
  std::string acknowledged() const {
    std::string out;
    for (const auto& record : broker->records)
      if (record.state == Broker::State::done) out += record.body;
    return out;
  }
  void command(const std::string& action, const std::string& id = "main") {
    EXPECT_FALSE(send("controlbus:route?routeId=" + id + "&action=" + action).failed());
  }

  std::shared_ptr<Broker> broker = std::make_shared<Broker>();
  const Error broken{ErrorKind::transient, "broken"};
  const std::string pairs = group("completionSize: 2");
};

TEST_F(AggregateTest, AcknowledgesWhenTheGroupHasLeft) {
  start_with(pairs);
  mock("out").delay_next(1, 5s);
  offer("abc");
  EXPECT_EQ(acknowledged(), "");
  pass();
  EXPECT_EQ(acknowledged(), "ab");
  engine.stop_now();
  EXPECT_EQ(bodies("out"), "ab");
  EXPECT_EQ(acknowledged(), "ab");
  EXPECT_FALSE(log->contains("los"));
}

TEST_F(AggregateTest, HoldsThroughSplitComputedCallsTransactionsAndChains) {
  route("called", "direct:called",
        "{transacted: {steps: [" + group("completionSize: 2", pairs) + "]}}");
  start_with(
      "{split: {simple: '${body},${body},${body}', steps: [{toD: \"direct:called${header.none ?: ''}\"}]}}");
  offer("a");
  EXPECT_EQ(acknowledged(), "");
  offer("b");
  EXPECT_EQ(bodies("out"), "aaab");
  EXPECT_EQ(acknowledged(), "a");
}

TEST_F(AggregateTest, AFailedGroupComesAgainBeforeLaterOnesOfItsKey) {
  start_with(group("completionSize: 2", "{delay: {constant: 300}}, {to: 'mock:out'}"));
  mock("out").fail_next(1, broken);
  offer("abcde");
  EXPECT_EQ(bodies("out"), "ab cd");
  EXPECT_EQ(broker->failures, 1);
}

TEST_F(AggregateTest, ARedeliveryIsNeitherADuplicateNorLate) {
  yaml = "- beans: [{name: seen, type: drom.memoryIdempotentRepository}]\n";
  start_with(
      "{idempotentConsumer: {simple: '${body}', idempotentRepository: seen, steps: [" +
      group("completionSize: 2, closeCorrelationKeyOnCompletion: 9", group("completionSize: 1")) +
      "]}}");
  mock("out").fail_next(1, broken);
  offer("aab");
  EXPECT_EQ(bodies("out"), "ab");
  EXPECT_EQ(acknowledged(), "aab");
}

TEST_F(AggregateTest, ADeadLetterChannelTakesTheWholeGroup) {
  yaml =
      "- errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead', useOriginalMessage: true}}\n";
  start_with("{transacted: {steps: [" + pairs + "]}}");
  mock("out").fail_next(1, broken);
  offer("ab");
  EXPECT_EQ(bodies("dead"), "ab");
  EXPECT_EQ(acknowledged(), "ab");
}

TEST_F(AggregateTest, NoMessageIsTwiceInAGroupAfterAReconnectARevocationOrARestart) {
  start_with(group("completionSize: 4"));
  offer("a");
  broker->disconnects = true;
  offer("b");
  broker->revoked = true;
  pass(2s);
  EXPECT_EQ(broker->records[0].state, Broker::State::waiting);
  broker->revoked = false;
  offer("c");
  command("stop");
  command("start");
  offer("d");
  EXPECT_EQ(bodies("out"), "abcd");
}

TEST_F(AggregateTest, AFullSourceWaitsForTheTimeout) {
  start_with(group("completionTimeout: 5s"));
  offer("abcdefghijk");
  EXPECT_EQ(acknowledged(), "");
  EXPECT_TRUE(log->contains("groups can time out"));
  pass();
  EXPECT_EQ(bodies("out"), "abcdefghi jk");
}

TEST_F(AggregateTest, AFullSourceThatMustNotWaitAcknowledgesTheOldest) {
  start_with(group("completionTimeout: 5s, whenSourceIsFull: acknowledge"));
  offer("abcdefghij");
  EXPECT_EQ(acknowledged(), "abc");
  pass();
  EXPECT_EQ(bodies("out"), "abcdefghij");
}

TEST_F(AggregateTest, AGroupThatMayAcknowledgeEarlyOutgrowsTheWindow) {
  start_with(
      group("completionSize: 9, whenSourceIsFull: acknowledge, forceCompletionOnStop: false"));
  offer("abcdefghij");
  EXPECT_EQ(bodies("out"), "abcdefghi");
  engine.stop_now();
  EXPECT_EQ(bodies("out"), "abcdefghi");
  EXPECT_FALSE(log->contains("stops with"));  // a written option is not warned of
}

TEST_F(AggregateTest, AStopCompletesChainedGroupsUpstreamFirst) {
  route("second", "direct:second",
        group("completionSize: 5, forceCompletionOnStop: true", "{to: 'seda:third'}"));
  route("third", "seda:third", group("completionTimeout: 3s, completeAllOnStop: true"));
  start_with(group("completionSize: 2, forceCompletionOnStop: true", "{to: 'direct:second'}"));
  offer("abc");
  engine.stop_now();
  EXPECT_EQ(mock("out").count(), 1U);
  EXPECT_EQ(bodies("out"), "abc");
  EXPECT_EQ(acknowledged(), "abc");
}

TEST_F(AggregateTest, AGroupThatHangsAtShutdownIsNotAcknowledged) {
  start_with(pairs);
  mock("out").delay_next(1, 1h);
  offer("ab");
  engine.stop_now();
  EXPECT_EQ(acknowledged(), "");
  EXPECT_TRUE(log->contains("abandoned"));
}

TEST_F(AggregateTest, ParallelGroupsOvertake) {
  start_with(group("completionSize: 1, parallelProcessing: true"));
  mock("out").delay_next(1, 1s);
  offer("ab");
  EXPECT_EQ(bodies("out"), "b a");
}

TEST_F(AggregateTest, TheResequencerHoldsRetriesAndSurvivesARestart) {
  start_with(
      "{resequence: {simple: '${body}', streamConfig: {timeout: 5s, rejectOld: true}}}, {to: 'mock:out'}");
  offer("213");
  command("stop");
  EXPECT_EQ(acknowledged(), "");
  mock("out").fail_next(1, broken);
  command("start");
  pass(20s);
  EXPECT_EQ(acknowledged(), "213");
  EXPECT_EQ(bodies("out"), "2 1 3");
}

TEST_F(AggregateTest, AStoppedResequencerSendsWhatNoSourceKeeps) {
  route("sort", "direct:in",
        "{resequence: {simple: '${body}', batchConfig: {batchTimeout: 1h}}}, {to: 'mock:out'}");
  start();
  for (const char* body : {"b", "a"}) send("direct:in", body);
  command("stop", "sort");
  pass();
  EXPECT_EQ(bodies("out"), "a b");
}

TEST_F(AggregateTest, AStrategyThatThrowsCostsOnlyItsMessage) {
  const auto sum = [](std::optional<Exchange> merged, Exchange part) {
    const int64_t number = part.message.body.to_int().value();
    part.message.body = number + (merged ? *merged->message.body.as_int() : 0);
    if (number == 0) part.properties.set("CamelAggregationCompleteCurrentGroup", true);
    return part;
  };
  engine.registry().bind("sum", std::make_shared<AggregationStrategy>(AggregationStrategy{sum}));
  route("sum", "direct:in", group("completionSize: 999", "{to: 'mock:out'}", "sum"));
  start();
  for (int i = 0; i < 300; ++i)
    EXPECT_EQ(send("direct:in", i % 10 ? "1" : "x").failed(), i % 10 == 0);
  send("direct:in", "0");
  pass();
  EXPECT_EQ(bodies("out"), "270");
}

TEST_F(AggregateTest, ReportsOptionsThatCannotWork) {
  route("wrong", "direct:in",
        group("completionSize: 0, aggregationRepository: jdbc") + "," +
            group("completionTimeout: 1s, completionInterval: 1s", "", "UseOriginal") + "," +
            group("completionPredicate: {simple: '${body} == 1'}") +
            ", {resequence: {header: n, batchConfig: {batchSize: 0}, streamConfig: {}}}");
  const std::string problems = build();
  for (const char* text : {"no condition", "first message only", "no aggregationRepository 'jdbc'",
                           "completionTimeout, not both", "no original", "streamConfig, not both"})
    EXPECT_NE(problems.find(text), std::string::npos) << text << problems;
}

class AggregateFaults : public AggregateTest, public ::testing::WithParamInterface<uint64_t> {};

TEST_P(AggregateFaults, NothingIsAcknowledgedEarlyLostOrReordered) {
  Dice dice{GetParam()};
  broker->traits.in_flight_max = dice.chance(50) ? 1 : 4;
  const auto options = [&] {
    return "maxGroupAge: 200, completionSize: " + std::to_string(dice.between(1, 4));
  };
  const auto pause = [&] { return dice.chance(50) ? "{delay: {constant: 30}}," : std::string(); };
  std::string steps = pause() + "{to: 'mock:out'}";
  for (int i = 0; i < 2; ++i) {
    steps = group(options(), steps);
    steps.insert(0, pause());
  }
  start_with(steps);
  broker->on_done = [this](const std::string& body) {
    EXPECT_NE(bodies("out").find(body), std::string::npos);
  };
  const std::string all = "abcdefghijklmnopqrstuvwxyz";
  for (const char letter : all) {
    broker->records.push_back({std::string(1, letter)});
    if (dice.chance(15)) mock("out").fail_next(1, broken);
    if (dice.chance(8)) broker->disconnects = true;
    if (dice.chance(5)) command("restart");
    pass(milliseconds(dice.between(1, 120)));
  }
  pass();
  std::string firsts;
  for (const char letter : bodies("out"))
    if (letter != ' ' && !firsts.contains(letter)) firsts += letter;
  EXPECT_EQ(firsts, all);
  EXPECT_EQ(acknowledged(), all);
}
INSTANTIATE_TEST_SUITE_P(Seeds, AggregateFaults, ::testing::Range<uint64_t>(1, 41));

}  // namespace
}  // namespace drom
