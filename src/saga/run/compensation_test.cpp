// When a compensation counts as done, and when it is given up. Each form of saga must agree.
#include "base/refusal.hpp"
#include "support/engine_fixture.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;

enum class Form : uint8_t { named, stored_block, memory_block };

Error answer(ErrorKind kind, uint16_t status) {
  Error out(kind, "answered " + std::to_string(status));
  out.status = status;
  return out;
}

class SagaTest : public testing::EngineTest {
 protected:
  void store(const std::string& options = "") {
    yaml +=
        "- beans: [{name: db, type: drom.sqlite, properties: {file: ':memory:'}}, {name: sagas, "
        "type: drom.sqlSagaService, properties: {maxRetryAttempts: 3, " +
        options + "}}]\n";
    route("rows", "direct:rows",
          "to: 'sql:SELECT sum(version) FROM drom_saga?outputType=SelectOne'");
  }
  int64_t commits() { return send("direct:rows").message.body.to_int().value_or(0); }
  bool given_up() const { return log->contains("is given up") || log->contains("is parked"); }
};

class Compensation : public SagaTest, public ::testing::WithParamInterface<Form> {
 protected:
  // A saga whose action fails.
  void start_with(const std::string& compensation) {
    if (GetParam() == Form::memory_block) {
      yaml +=
          "- beans: [{name: sagas, type: drom.memorySagaService, properties: {maxRetryAttempts: 3, "
          "retryDelayInMilliseconds: 1s}}]\n";
    } else {
      store();
    }
    const std::string undo = "compensation: '" + compensation + "', ";
    const std::string fails = "steps: [throwException: {exceptionType: my.Error, message: no}]";
    route(
        "order", "direct:order",
        "saga: {option: [{key: order, simple: '${body}'}], " +
            (GetParam() == Form::named
                 ? "name: order, correlation: {simple: 'k${body}'}, steps: [sagaStep: {name: a, " +
                       undo + fails + "}]}"
                 : undo + fails + "}"));
    start();
  }

  // The target is down for a while, and the compensation must reach it afterwards.
  void expect_repeated(const std::string& compensation) {
    start_with(compensation);
    mock("refund").fail_next(2, answer(ErrorKind::transient, 503));
    send("direct:order");
    pass(5min);
    EXPECT_EQ(mock("refund").count(), 1U);
    EXPECT_EQ(mock("fallback").count(), 0U);
  }
};

TEST_P(Compensation, EvaluatesItsUri) {
  start_with("mock:refund-${header.order}");
  send("direct:order", "42");
  EXPECT_EQ(mock("refund-42").count(), 1U);
}

TEST_P(Compensation, IsNotSentWithoutTheValueOfItsPath) {
  start_with("mock:refund${header.missing}");
  send("direct:order");
  pass(1min);
  EXPECT_EQ(mock("refund").attempts(), 0U);
  EXPECT_TRUE(given_up());
}

TEST_P(Compensation, TakesNoFallbackOfABreaker) {
  route("undo", "direct:undo",
        "circuitBreaker: {resilience4jConfiguration: {slidingWindowSize: 1, "
        "throwExceptionWhenHalfOpenOrOpenState: false}, steps: [to: 'mock:refund'], "
        "onFallback: {steps: [to: 'mock:fallback']}}");
  expect_repeated("direct:undo");
}

TEST_P(Compensation, TakesNoFallbackOfAPolicy) {
  yaml +=
      "- beans: [{name: pay, type: drom.resilience, properties: {maxRetries: 0, "
      "fallback: 'direct:fallback'}}]\n";
  route("fallback", "direct:fallback", "to: 'mock:fallback'");
  expect_repeated("mock:refund?resilience=pay");
}

TEST_P(Compensation, IsNotDoneByADeadLetter) {
  route("undo", "direct:undo", "to: 'mock:refund'",
        "errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead'}},");
  expect_repeated("direct:undo");
}

TEST_P(Compensation, IsNotDoneByTheDeadLetterOfABranch) {
  route("undo", "direct:undo", "split: {constant: a, steps: [to: 'mock:refund']}",
        "errorHandler: {deadLetterChannel: {deadLetterUri: 'mock:dead'}},");
  expect_repeated("direct:undo");
}

TEST_P(Compensation, OutlastsEachKindOfOutage) {
  start_with("mock:refund");
  size_t sagas = 0;
  for (const Error& error : {answer(ErrorKind::transient, 503), answer(ErrorKind::transient, 429),
                             answer(ErrorKind::denied, 401), answer(ErrorKind::not_connected, 0),
                             answer(ErrorKind::timeout, 0), refusal(kBreakerOpen, "open")}) {
    mock("refund").fail_next(6, error);
    send("direct:order", std::to_string(++sagas));
    pass(1min);
    EXPECT_EQ(mock("refund").count(), sagas) << error.what;
  }
  EXPECT_FALSE(given_up());
}

TEST_P(Compensation, WaitsAsLongAsTheTargetAsks) {
  start_with("mock:refund");
  Error later = answer(ErrorKind::transient, 429);
  later.retry_after = 10min;
  mock("refund").fail_next(1, later);
  send("direct:order");
  pass(9min);
  EXPECT_EQ(mock("refund").attempts(), 1U);
  pass(2min);
  EXPECT_EQ(mock("refund").count(), 1U);
}

TEST_P(Compensation, IsGivenUpForItsOwnFault) {
  start_with("mock:refund");
  Error crash = answer(ErrorKind::transient, 500);
  crash.blame = Blame::suspect;
  size_t sagas = 0;
  for (const Error& error : {crash, crash, answer(ErrorKind::rejected, 422)}) {
    log->lines.clear();
    mock("refund").fail_next(100, error);
    send("direct:order", std::to_string(++sagas));
    pass(1min);
    EXPECT_EQ(mock("refund").attempts(), 3 * sagas);
    EXPECT_TRUE(given_up());
  }
}

INSTANTIATE_TEST_SUITE_P(Forms, Compensation,
                         ::testing::Values(Form::named, Form::stored_block, Form::memory_block));

class StoredSagas : public SagaTest {
 protected:
  // Sagas that are compensated after a minute.
  void start_orders(int count) {
    route("order", "direct:order",
          "saga: {name: order, correlation: {simple: '${body}'}, steps: [sagaStep: {name: a, "
          "compensation: 'mock:refund'}, sagaWait: {name: paid, timeout: 1m}]}");
    start();
    for (int i = 0; i < count; ++i) send("direct:order", std::to_string(i));
  }
};

TEST_F(StoredSagas, OnlyAFewProbeATargetThatIsDown) {
  store();
  start_orders(100);
  for (const Error& error : {answer(ErrorKind::not_connected, 0), answer(ErrorKind::transient, 503),
                             refusal(kBreakerOpen, "open")}) {
    mock("refund").fail_next(1'000'000, error);
    pass(70s);
    const int64_t before = commits();
    pass(20s);
    EXPECT_GT(commits(), before) << error.what;
    EXPECT_LT(commits(), before + 40) << error.what;
  }
  mock("refund").fail_next(0, Error());
  pass(5s);
  EXPECT_EQ(mock("refund").count(), 100U);
}

TEST_F(StoredSagas, AHungTargetDelaysOnlyItsCallers) {
  store("maxRecoveries: 4");
  route("remind", "direct:remind",
        "saga: {name: remind, correlation: {constant: one}, steps: [sagaWait: {name: pause, "
        "timeout: 2m, onTimeout: continue}, sagaStep: {name: tell, action: 'mock:told'}]}");
  start_orders(30);
  mock("refund").delay_next(4, 1h);
  send("direct:remind");
  pass(121s);
  EXPECT_EQ(mock("told").count(), 1U);
  EXPECT_LE(mock("refund").attempts(), 4U);
  pass(1h);
  EXPECT_EQ(mock("refund").count(), 30U);
}

TEST_F(StoredSagas, AnInnerSagaThatIsCompensatedFailsTheOuterOne) {
  store();
  route("inner", "direct:inner",
        "saga: {name: inner, propagation: REQUIRES_NEW, correlation: {simple: '${body}'}, steps: "
        "[sagaStep: {name: a, steps: [validate: {simple: \"${body} == 'good'\"}]}]}");
  const std::string calls = "compensation: 'mock:undone', completion: 'mock:done'";
  route("named", "direct:named",
        "saga: {name: outer, correlation: {simple: '${body}'}, steps: [sagaStep: {name: a, action: "
        "'direct:inner', " +
            calls + "}]}");
  route("block", "direct:block", "saga: {" + calls + "}, to: 'direct:inner'");
  start();
  EXPECT_EQ(send("direct:named", "bad").message.headers.text("SagaStatus"), "compensated");
  EXPECT_TRUE(send("direct:block", "bad").failed());  // as a duplicate
  EXPECT_FALSE(send("direct:inner", "bad").failed());
  EXPECT_EQ(mock("undone").count(), 2U);
  EXPECT_EQ(mock("done").count(), 0U);
  EXPECT_EQ(send("direct:named", "good").message.headers.text("SagaStatus"), "completed");
}

}  // namespace
}  // namespace drom
