#include <boost/asio/ip/tcp.hpp>

#include "base/refusal.hpp"
#include "drom/resilience/with_resilience.hpp"
#include "resilience/policies.hpp"
#include "resilience/policy.hpp"
#include "spi/call_id.hpp"
#include "spi/call_record.hpp"
#include "support/dice.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;
using State = Breaker::State;
constexpr const char* kTarget = "mock:t?resilience=p";

class Resilience : public testing::EngineTest {
 protected:
  struct Call {
    TaskGroup task;
    std::shared_ptr<CallRecord> record = std::make_shared<CallRecord>();
    std::optional<Exchange> result{};
  };

  void policy(const std::string& options, const std::string& name = "p") {
    yaml +=
        "- beans: [{name: " + name + ", type: drom.resilience, properties: {" + options + "}}]\n";
  }
  void start_with(const std::string& options) {
    policy(options);
    start();
  }
  void fail(size_t count, ErrorKind kind = ErrorKind::transient) {
    mock("t").fail_next(count, Error(kind, "down"));
  }
  async<> run(Call& call, std::string uri, std::string body) {
    Exchange exchange(Message{Value(body), {}});
    attach(exchange, call.record);
    begin_saga_calls(exchange, "saga/step/do", std::nullopt);
    Exchange result = co_await engine.send(uri, std::move(exchange));
    call.result = std::move(result);
  }
  Call& begin(const std::string& body = "x", const std::string& uri = kTarget) {
    Call& call = calls.emplace_back(Call{{engine.io(), engine.clock(), *log}});
    call.task.spawn("call", run(call, uri, body));
    pass(0ms);
    return call;
  }
  void finish(Call& call) {
    ASSERT_TRUE(engine.drive_until([&] { return call.task.empty(); }, 120s));
  }
  State state() { return (*Policies::of(engine.context()).named("p"))->breaker().state(); }
  double metric(const std::string& name) {
    return SampleBoard::of(engine.context()).read().named("drom_resilience_" + name).at(0).value;
  }
  std::string why() {
    return BreakerBoard::of(engine.context()).list(now()).at(0).as_object()->find("why")->to_text();
  }
  SteadyTime now() { return engine.clock().steady(); }
  static std::string outcome(const Exchange& exchange) {
    return exchange.failed() ? std::string(to_string(exchange.error->kind))
                             : exchange.message.body.to_text();
  }
  std::string ask(const std::string& body = "x", const std::string& uri = kTarget) {
    return outcome(send(uri, body));
  }

  std::list<Call> calls;
};

TEST_F(Resilience, DefaultsCutTheThirdAttemptAtTheTotalTimeout) {
  start_with("repeatable: true");
  mock("t").delay_next(9, 40s);
  const SteadyTime began = now();
  EXPECT_EQ(send(kTarget).error->hint, "the policy 'p' has a totalTimeout of 30s");
  EXPECT_EQ(now() - began, 30s);
  EXPECT_EQ(mock("t").attempts(), 3u);
}

TEST_F(Resilience, RetriesTheOriginalMessageAfterDoublingWaits) {
  route("a", "direct:a", "{setBody: {simple: '${body}!'}}, {to: 'mock:t'}");
  start_with("repeatable: true, jitter: false");
  fail(3);
  const SteadyTime began = now();
  EXPECT_EQ(ask("x", "direct:a?resilience=p"), "x!");
  EXPECT_EQ(now() - began, 14s);
}

TEST_F(Resilience, RepeatsNothingThatIsNotDeclaredRepeatable) {
  start_with("");
  fail(1, ErrorKind::not_connected);
  EXPECT_EQ(ask(), "not_connected");
}

TEST_F(Resilience, WaitsForRetryAfterOrHandsItUp) {
  start_with("repeatable: true");
  Error later(ErrorKind::transient, "later");
  later.retry_after = 7s;
  mock("t").fail_next(1, later);
  const SteadyTime began = now();
  EXPECT_EQ(ask(), "x");
  later.retry_after = 114h;
  mock("t").fail_next(1, later);
  EXPECT_EQ(send(kTarget).error->retry_after, 114h);
  EXPECT_EQ(now() - began, 7s);
}

TEST_F(Resilience, OneBreakerRefusesAllTargetsWithTheTimeLeft) {
  start_with("minimumThroughput: 2, repeatable: true");
  fail(9);
  EXPECT_EQ(ask(), "transient");
  EXPECT_EQ(mock("t").attempts(), 2u);
  pass(2s);
  const Call& call = begin("x", "mock:other?resilience=p");
  EXPECT_EQ(outcome(*call.result), "not_connected");
  EXPECT_EQ(call.result->error->retry_after, 3s);
  EXPECT_EQ(call.record->barred, 1u);
  EXPECT_EQ(why(), "2 of 2 calls failed; next probe in 3s");
}

TEST_F(Resilience, ARefusedRetryKeepsTheErrorOfItsAttempt) {
  start_with("minimumThroughput: 2, repeatable: true");
  fail(2);
  Call& first = begin();
  begin();
  finish(first);
  EXPECT_EQ(first.result->error->what, "down");
  EXPECT_EQ(first.record->barred, 1u);
  EXPECT_EQ(first.record->sent, 1u);
}

TEST_F(Resilience, AdmitsOnlyItsProbesAndReplacesACancelledOne) {
  start_with("minimumThroughput: 1, halfOpenCalls: 2");
  fail(1);
  ask();
  pass(5s);
  mock("t").delay_next(500, 2s);
  for (int i = 0; i < 500; ++i) begin();
  EXPECT_EQ(metric("refused_total"), 498);
  calls.front().task.cancel();
  pass(3s);
  EXPECT_EQ(state(), State::half_open);
  EXPECT_EQ(ask(), "x");
  EXPECT_EQ(state(), State::closed);
}

TEST_F(Resilience, FailuresInARowOpenWhereCallsAreTooFewToJudge) {
  start_with("minimumThroughput: 10, consecutiveFailures: 4");
  fail(4);
  for (int i = 0; i < 3; ++i) {
    ask();
    pass(19s);
  }
  EXPECT_EQ(why(), "too few calls to judge: 1 of 10");
  ask();
  EXPECT_EQ(state(), State::open);
}

TEST_F(Resilience, OpensExactlyAtItsRatioAndNotForRejections) {
  start_with("failureRatio: 0.07");
  fail(93, ErrorKind::rejected);
  for (int i = 0; i < 93; ++i) ask();
  fail(7);
  for (int i = 0; i < 7; ++i) EXPECT_EQ(ask(), "transient");
  EXPECT_EQ(why(), "7 of 100 calls failed; next probe in 5s");
}

TEST_F(Resilience, SlowCallsOpenIt) {
  start_with("minimumThroughput: 2, slowCallDuration: 1s, slowCallRatio: 0.5");
  mock("t").delay_next(1, 2s);
  for (const char* expected : {"x", "x", "not_connected"}) EXPECT_EQ(ask(), expected);
}

TEST_F(Resilience, QueuesInOrderAndSkipsACancelledWaiter) {
  start_with("concurrencyLimit: 1, queueLimit: 3, minimumThroughput: 1");
  mock("t").delay_next(9, 1s);
  begin("a");
  Call& second = begin("b");
  begin("c");
  begin("d");
  EXPECT_EQ(begin("e").result->error->type, kBulkheadFull);
  engine.manual_clock()->advance(1s);
  second.task.cancel();
  pass();
  EXPECT_EQ(bodies("t"), "a c d");
  EXPECT_EQ(metric("opened_total") + metric("running"), 0);
}

TEST_F(Resilience, WaitsForTheRateAtMostForTheTotalTimeout) {
  start_with("rateLimit: 1, ratePeriod: 20s, queueLimit: 2");
  for (const char* body : {"a", "b", "c"}) begin(body);
  const Call& third = calls.back();
  EXPECT_EQ(begin("d").result->error->retry_after, 20s);
  pass(40s);
  EXPECT_EQ(third.result->error->retry_after, 10s);
  ask("e");
  EXPECT_EQ(bodies("t"), "a b e");
}

TEST_F(Resilience, ALateAttemptCountsAgainstTheLimitAndStartsNoFurtherStep) {
  route("a", "direct:a", "{to: 'mock:t'}, {to: 'mock:after'}");
  route("b", "direct:b", "{toD: {uri: 'direct:${body}?resilience=p', cacheSize: -1}}");
  route("c", "direct:c", "{to: 'mock:c'}");
  start_with("concurrencyLimit: 1, attemptTimeout: 1s");
  mock("t").delay_next(1, 5s);
  EXPECT_EQ(ask("a", "direct:b"), "timeout");
  EXPECT_EQ(ask("c", "direct:b"), "not_connected");
  pass();
  EXPECT_EQ(ask("c", "direct:b"), "c");
  EXPECT_EQ(bodies("after"), "");
}

TEST_F(Resilience, RandomCallsAndCancellationsLoseNoPermitOrProbe) {
  start_with(
      "concurrencyLimit: 3, queueLimit: 3, rateLimit: 2, totalTimeout: 3s, attemptTimeout: 1s, "
      "retryDelay: 200ms, repeatable: true, minimumThroughput: 4, failureRatio: 0.5, breakDuration: 1s");
  Dice dice{1};
  for (int round = 0; round < 100; ++round, calls.clear()) {
    for (int event = 0; event < 20; ++event) {
      if (dice.chance(30)) fail(2);
      mock("t").delay_next(2, 100ms * dice.between(0, 13));
      begin();
      if (dice.chance(30)) std::next(calls.begin(), dice.between(0, event))->task.cancel();
      pass(100ms * dice.between(0, 4));
      ASSERT_LE(metric("waiting"), 3);
    }
    pass(6s);  // the queue and the total timeout
    for (const Call& call : calls) ASSERT_TRUE(call.task.empty()) << round;
    ASSERT_EQ(metric("running") + metric("waiting"), 0) << round;
    mock("t").reset();
    pass(2s);
    ASSERT_EQ(ask(), "x") << round;
  }
  for (const char* name : {"retries", "timeouts", "refused", "limited"})
    EXPECT_GT(metric(name + std::string("_total")), 10) << name;
}

TEST_F(Resilience, TheFallbackAnswersLimitTimeoutAndBreakButNoRejection) {
  route("f", "direct:f", "{setBody: {simple: '${exception.message}'}}");
  start_with("fallback: 'direct:f', concurrencyLimit: 1, totalTimeout: 1s, minimumThroughput: 2");
  fail(1, ErrorKind::rejected);
  EXPECT_EQ(ask(), "rejected");
  mock("t").delay_next(1, 2s);
  const Call& slow = begin();
  EXPECT_EQ(ask(), "the policy 'p' is at its concurrencyLimit");
  pass(3s);
  EXPECT_EQ(outcome(*slow.result), "mock:t took longer than 1s");
  EXPECT_EQ(ask(), "the breaker of the policy 'p' is open");
}

TEST_F(Resilience, AFallbackDoesNotFallBackOnItself) {
  route("f", "direct:f", "{to: 'mock:t?resilience=p'}");
  start_with("fallback: 'direct:f'");
  fail(2);
  EXPECT_EQ(ask(), "transient");
}

TEST_F(Resilience, LastGoodAnswersTheSameKeyAndTargetUntilMaxAge) {
  start_with("lastGood: '${body}', maxAge: 1m, consecutiveFailures: 1, breakDuration: 1h");
  mock("t").reply([](Exchange& exchange) { exchange.message.body = "good"; });
  for (const char* key : {"a", "deleted", ""})
    EXPECT_FALSE(send(kTarget, key).message.headers.find("Last-Good-Age"));
  fail(1, ErrorKind::rejected);
  ask("deleted");
  fail(1);
  pass(60s);
  const Exchange old = send(kTarget, "a");
  ASSERT_EQ(outcome(old), "good");
  EXPECT_EQ(*old.message.headers.find("Last-Good-Age"), Value(60));
  for (const char* key : {"b", "deleted", ""}) EXPECT_EQ(ask(key), "not_connected");
  EXPECT_EQ(ask("a", "mock:other?resilience=p"), "not_connected");
  pass(1ms);
  EXPECT_EQ(ask("a"), "not_connected");
}

TEST_F(Resilience, LastGoodDropsTheOldestForRoom) {
  start_with("lastGood: '${body}', maxAge: 1m, lastGoodSize: 25KB");
  mock("t").reply([](Exchange& exchange) { exchange.message.body = std::string(10'000, 'x'); });
  for (const char* key : {"a", "b", "c"}) ask(key);
  fail(2);
  EXPECT_EQ(ask("a"), "transient");
  EXPECT_EQ(ask("b").size(), 10'000u);
}

TEST_F(Resilience, ACircuitBreakerSharesThePolicyAndRetriesDoNotMultiply) {
  policy("repeatable: true", "q");
  route(
      "a", "direct:a",
      "{circuitBreaker: {resilience: p, steps: [{to: 'mock:first?resilience=p'}, {to: 'mock:t?resilience=q'}], "
      "onFallback: {steps: [{setBody: {simple: '${exchangeProperty.CamelCircuitBreakerState}'}}]}}}");
  route("b", "direct:b", "{circuitBreaker: {resilience: p, steps: [{to: 'mock:t'}]}}");
  start_with("repeatable: true, concurrencyLimit: 1, minimumThroughput: 4");
  fail(99);
  EXPECT_EQ(ask("x", "direct:a"), "OPEN");
  EXPECT_EQ(outcome(engine.send_now("direct:b", Exchange({}, ExchangePattern::in_out))),
            "not_connected");
  EXPECT_EQ(mock("t").attempts(), 4u);
}

TEST_F(Resilience, RetriesAWholeTransactionButNoPartOfOne) {
  yaml =
      "- beans: [{name: db, type: drom.sqlite, properties: {file: ':memory:', init: 'CREATE TABLE t (n)'}}]\n";
  route("work", "direct:work",
        "{to: 'sql:INSERT INTO t VALUES (1)'}, {to: {uri: 'mock:t', pattern: InOut}}");
  route("part", "direct:part", "{transacted: {}}, {to: 'direct:work?resilience=p'}");
  route("whole", "direct:whole", "{transacted: {}}, {to: 'direct:work'}");
  start_with("repeatable: true");
  fail(2);
  EXPECT_EQ(ask("x", "direct:part"), "transient");
  EXPECT_FALSE(send("direct:whole?resilience=p").failed());
  EXPECT_EQ(ask("", "sql:SELECT count(*) FROM t?outputType=SelectOne"), "1");
}

async<Result<void>> third_time_lucky(int& tries, Exchange& exchange) {
  exchange.message.body = exchange.message.body.to_text() + "!";
  if (++tries < 3) co_return Error(ErrorKind::transient, "down");
  co_return Result<void>();
}

TEST_F(Resilience, GuardsACoroutine) {
  int tries = 0;
  const auto function = [&](Exchange& exchange) { return third_time_lucky(tries, exchange); };
  for (const std::string name : {"p", "unknown"}) {
    engine.registry().bind_processor("f" + name, with_resilience(engine.context(), name, function));
    route(name, "direct:" + name, "{process: {ref: f" + name + "}}");
  }
  start_with("repeatable: true");
  EXPECT_EQ(ask("x", "direct:p"), "x!");
  EXPECT_EQ(ask("x", "direct:unknown"), "config");
}

TEST_F(Resilience, ForgetsUnusedServicesExceptThoseHeldByHand) {
  ContextSpec spec;
  spec.properties.emplace_back().name = Policies::kStandardProperty;
  spec.properties.back().text = "true";
  engine.add(std::move(spec));
  start_with("");
  Policies& policies = Policies::of(engine.context());
  BreakerBoard& board = BreakerBoard::of(engine.context());
  policies.standard_for("held");
  ASSERT_TRUE(board.set("held", State::forced_open, now()).ok());
  for (int i = 0; i < 2500; ++i) policies.standard_for(std::to_string(i));
  EXPECT_LE(board.list(now()).size(), 1002u);
  EXPECT_TRUE(policies.standard_for("held")->breaker().forced());
}

TEST_F(Resilience, HttpSendsTheCallKeyAndRecordsWhatLeft) {
  using boost::asio::ip::tcp;
  start_with("retryDelay: 1ms, attemptTimeout: 0, totalTimeout: 0");
  tcp::acceptor server(engine.io(), tcp::v4());
  server.bind({boost::asio::ip::address_v4::loopback(), 0});
  const std::string uri =
      "http://127.0.0.1:" + std::to_string(server.local_endpoint().port()) + "/?resilience=p";
  Call& unheard = begin("x", uri);
  finish(unheard);
  EXPECT_EQ(unheard.record->unsent, 4u);
  EXPECT_EQ(unheard.record->sent, 0u);
  server.listen();
  for (const std::string status : {"402", "409", "cancelled"}) {
    Call& call = begin("x", uri);
    ASSERT_TRUE(engine.drive_until([&] { return call.record->sent == 1; }, 120s));
    tcp::socket peer = server.accept();
    std::string request(1000, ' ');
    peer.receive(boost::asio::buffer(request));
    EXPECT_NE(request.find("Idempotency-Key: saga/step/do\r\n"), std::string::npos);
    const std::string reply =
        "HTTP/1.1 " + status + " No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
    if (status == "cancelled")
      call.task.cancel();
    else
      peer.send(boost::asio::buffer(reply));
    finish(call);
    EXPECT_EQ(call.record->sent, 1u);
    EXPECT_EQ(call.record->unsent, 0u);
    EXPECT_EQ(call.record->refused, status == "402" ? 1u : 0u);
  }
  EXPECT_EQ(metric("failures_total"), 4);
}

}  // namespace
}  // namespace drom
