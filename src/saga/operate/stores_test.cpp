// Durable sagas as stored work: on each database, and beside the process that runs them.
#include "saga/operate/stores.hpp"

#include "durable/stored_message.hpp"
#include "saga/store/store.hpp"
#include "support/sql_fixture.hpp"
#include "support/stored_work_conformance.hpp"
#include "support/work_board.hpp"

namespace drom::saga {
namespace {

using work::Phase;

class SagaStores : public testing::SqlTest {
 protected:
  work::StoredWork& open() {
    EXPECT_TRUE(harness.run(durable::prepare(*database, tables(), true, "")).ok());
    run("INSERT INTO drom_saga_definition VALUES ('1', $1)",
        {R"([{"name":"pay","action":"direct:pay","compensation":"direct:refund"}])"});
    // By a real clock, a count that happens to be slow would be kept.
    add_store(board, *database, harness.clock(), "sagas", std::identity());
    return *harness.run(work::WorkBoard::of(board).find()).stores.at(0);
  }

  void add(Phase phase, const std::string& key, const std::string& body) {
    const std::string id = harness_rng.uuid();
    const std::map<Phase, std::string> statuses{
        {Phase::open, "waiting"}, {Phase::parked, "completion_failed"}, {Phase::done, "completed"}};
    const bool rests = statuses.contains(phase);
    ++added;
    const Value wake = phase == Phase::retrying ? int64_t{9'000'000'000'000} : added;
    run("INSERT INTO drom_saga (id, service, name, correlation, bucket, definition, status, step, "
        "steps, signals, version, stamp, runner, wake_at, created_at, ended_at) "
        "VALUES ($1, 'sagas', 'order', $2, 0, '1', $3, 'pay', 1, 1, 1, 0, $4, $5, $6, $7)",
        {id, key, rests ? statuses.at(phase) : "running",
         phase == Phase::running ? Value("other") : Value(), rests ? Value() : wake, added,
         phase == Phase::done ? Value(added) : Value()});
    run("INSERT INTO drom_saga_step (saga_id, seq, step, state, input, changed_at) "
        "VALUES ($1, 0, 'pay', $2, $3, 1)",
        {id, "intended", durable::blob(*durable::store_message(Exchange(Message{body, {}})))});
  }

  // A table `n` whose column `seq` counts from 1.
  std::string numbers(int count) const {
    if (like_mysql()) return series(count);
    return "(WITH RECURSIVE r(seq) AS (SELECT 1 UNION ALL SELECT seq + 1 FROM r WHERE seq < " +
           std::to_string(count) + ") SELECT seq FROM r) AS n";
  }

  testing::BareLifetime board;
  Rng harness_rng{1};
  int64_t added = 0;
};

TEST_P(SagaStores, Conform) {
  testing::check_stored_work(
      {harness,
       open(),
       {Phase::open, Phase::due, Phase::running, Phase::retrying, Phase::parked, Phase::done},
       [this](auto... given) { add(given...); }});
}

TEST_P(SagaStores, AVersionThatComesAgainIsNotTheOneThatWasRead) {
  open();
  add(Phase::due, "1", "");
  Store store(*database, *clock);
  const std::string id = run("SELECT id FROM drom_saga").rows.at(0)[0].to_text();
  Record lost = *harness.run(store.load(id, nullptr));
  Record other = lost;
  ASSERT_TRUE(*harness.run(store.save(lost, nullptr)));
  run("UPDATE drom_saga SET version = 1, stamp = 0");
  ASSERT_TRUE(*harness.run(store.save(other, nullptr)));
  UnitOfWork unit;
  ASSERT_TRUE(harness.run(store.lock_row(id, unit)).ok());
  ASSERT_TRUE(harness.run(unit.commit()).ok());

  EXPECT_FALSE(*harness.run(store.refresh(lost)));
  EXPECT_FALSE(*harness.run(store.save(lost, nullptr)));
  EXPECT_TRUE(*harness.run(store.refresh(other)));
  EXPECT_TRUE(*harness.run(store.save(other, nullptr)));
}

TEST_P(SagaStores, FindsServicesAndSagasByWhatTheLogPrints) {
  testing::BareLifetime whole;
  add_stores_of(whole, *database, *clock);
  const auto find = [&] { return harness.run(work::WorkBoard::of(whole).find()); };
  EXPECT_TRUE(find().stores.empty() && find().problems.empty());
  open();
  add(Phase::done, "2024/17", "");
  testing::WorkClient sagas(harness, *find().stores.at(0));
  const std::string id = sagas.item("2024/17").id;
  for (const std::string& text :
       {std::string("order/2024/17"), id + "/pay/do", id + " (order/2024/17)"})
    EXPECT_EQ(sagas.keys({.text = text}), "2024/17") << text;
}

TEST_P(SagaStores, ShowsTheEndOfALongSaga) {
  testing::WorkClient sagas(harness, open());
  add(Phase::open, "long", "");
  run("INSERT INTO drom_saga_step (saga_id, seq, step, state, changed_at) "
      "SELECT id, n.seq, 'pay', 'done', n.seq FROM drom_saga, " +
      numbers(9999));
  run("UPDATE drom_saga SET steps = 10000");
  const work::Detail detail = sagas.show(sagas.item("long").id);
  EXPECT_EQ(detail.events.size(), work::kPageMax);
  EXPECT_EQ(detail.events_before, 9500);
  EXPECT_EQ(detail.events.back().at, WallTime(milliseconds(9999)));
}

TEST_P(SagaStores, FindsAParkedSagaAmongManyThatWait) {
  testing::WorkClient sagas(harness, open());
  run("INSERT INTO drom_saga (id, service, name, correlation, bucket, definition, status, steps, "
      "signals, version, stamp, created_at) SELECT n.seq, 'sagas', 'order', n.seq, 0, '1', "
      "'waiting', 1, 1, 1, 0, 0 FROM " +
      numbers(10'010));
  add(Phase::parked, "stuck", "");
  EXPECT_EQ(sagas.count(Phase::open), work::kCountMax);
  EXPECT_EQ(sagas.count(Phase::parked), 1);
  EXPECT_EQ(sagas.keys({.phase = Phase::parked}), "stuck");
  const work::Page four = sagas.page({.limit = 4});
  const work::Page rest = sagas.page({.after = sagas.page({.limit = 3}).next, .limit = 1});
  EXPECT_EQ(rest.items.at(0).id, four.items.at(3).id);
}

INSTANTIATE_TEST_SUITE_P(All, SagaStores, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

class RunningSaga : public testing::OperatedTest {
 protected:
  void begin(
      const std::string& charge, const std::string& refund, const std::string& body = "42",
      const std::function<void()>& prepare = [] {}) {
    database("SELECT 1",
             "{name: sagas, type: drom.sqlSagaService, properties: {maxRetryAttempts: 2}}");
    route("order", "seda:order",
          "saga: {name: order, correlation: {constant: '42'}, timeout: 1h, steps: ["
          "sagaStep: {name: place, action: 'log:placed?level=OFF'}, "
          "sagaStep: {name: charge, maxAttempts: 5, action: 'direct:charge', "
          "compensation: 'direct:refund'}, sagaWait: {name: packed, timeout: 10m}]}");
    route("charge", "direct:charge", charge);
    route("refund", "direct:refund", refund);
    start();
    prepare();
    send("seda:order", body);
    pass(milliseconds(100));
  }
  work::Item order() { return value(store("saga").list({.text = "42"})).items.at(0); }
  std::string history() {
    std::string out;
    for (const work::Event& event : value(store("saga").show(order().id)).events)
      out += event.step + " " + event.what + (event.failed ? "!" : "") + event.actor + ", ";
    return out;
  }
};

TEST_F(RunningSaga, SaysWhichCallHangsAndThenWhichSignalIsMissing) {
  begin("delay: {constant: '5000'}", "stop: {}");
  EXPECT_EQ(order().phase, Phase::running);
  EXPECT_EQ(order().wait.text, "the answer to step 'charge', attempt 1");
  EXPECT_EQ(order().wait.target, "direct:charge");
  EXPECT_TRUE(order().wait.until);
  EXPECT_EQ(history(), "place done, charge begun, ");
  pass(milliseconds(6000));
  EXPECT_EQ(order().wait.text, "the signal 'packed', or its timeout");
  EXPECT_EQ(value(store("saga").act({"compensate", {order().id}, "ann"})).count, 1);
  pass(milliseconds(2000));
  EXPECT_EQ(order().state, "compensated");
  EXPECT_EQ(history(), "place done, charge compensated, packed left,  compensateann, ");
}

TEST_F(RunningSaga, SaysWhichWayItHasTakenAndForWhichEventsItWaits) {
  database("SELECT 1", "{name: sagas, type: drom.sqlSagaService}");
  route("order", "seda:order",
        "saga: {name: order, correlation: {constant: '42'}, steps: ["
        "sagaStep: {name: charge, maxAttempts: 5, action: 'mock:charge'}, "
        "filter: {simple: '${body} > 1', steps: [sagaWait: {name: answer, event: [{name: good}, "
        "{name: bad}], reminder: [{name: nudge, after: 1d, action: 'mock:nudge'}]}]}]}");
  route("good", "seda:good", "to: 'saga:signal?name=order&event=good&correlation=42&messageId=m7'");
  start();
  mock("charge").fail_next(2, Error(ErrorKind::not_connected, "down"));
  send("seda:order", "2");
  pass(milliseconds(60'000));
  EXPECT_EQ(order().wait.text, "the signal 'good' or the signal 'bad'");
  EXPECT_EQ(history(),
            "charge done, filter1 done, answer waits, good waits, bad waits, nudge[0] planned, ");
  send("seda:good", "");
  pass(milliseconds(100));
  const std::vector<work::Event> events = value(store("saga").show(order().id)).events;
  EXPECT_EQ(events.at(0).attempts[0], 3);
  EXPECT_EQ(events.at(1).decision + ", " + events.at(2).decision + ", " + events.at(3).signal,
            "when ${body} > 1, good, signal m7");
}

TEST_F(RunningSaga, SaysWhenAFailedCallComesAgain) {
  begin("throwException: {exceptionType: transient, message: frozen}", "stop: {}");
  const work::Item item = order();
  EXPECT_EQ(item.phase, Phase::retrying);
  EXPECT_EQ(item.attempts, 1);
  EXPECT_EQ(item.error, "charge: frozen");
  EXPECT_TRUE(item.wait.text.starts_with("attempt 2 of step 'charge'; the saga times out in "))
      << item.wait.text;
  EXPECT_EQ(history(), "place done, charge failed!, ");
}

TEST_F(RunningSaga, IsRetriedEditedAndSignalledBetweenItsAttempts) {
  begin(
      "filter: {simple: \"${body} == 'bad'\", steps: [throwException: {exceptionType: transient, message: no}]}",
      "stop: {}", "bad");
  const std::string id = order().id;
  EXPECT_EQ(order().barred, std::vector<std::string>());
  EXPECT_EQ(value(store("saga").act({"retry", {id}, "ann"})).count, 1);
  pass(milliseconds(100));
  EXPECT_EQ(order().attempts, 2);
  EXPECT_EQ(value(store("saga").act({"signal", {id}, "ann", "", {}, "unpacked"})).count, 0);
  EXPECT_EQ(value(store("saga").act({"signal", {id}, "ann", "", {}, "packed"})).count, 1);
  const work::StoredMessage mended{"good"};
  EXPECT_EQ(value(store("saga").act({"edit", {id}, "ann", "", mended})).count, 1);
  pass(milliseconds(100));
  EXPECT_EQ(order().state + order().error, "completed");
  EXPECT_NE(history().find(" signal packedann, "), std::string::npos) << history();
}

TEST_F(RunningSaga, OffersOnlyWhatCanWork) {
  begin("log: charged", "throwException: {exceptionType: rejected, message: no}");
  const auto barred = [this] {
    const std::vector<std::string> names = order().barred;
    return std::set(names.begin(), names.end());
  };
  EXPECT_EQ(barred(), (std::set<std::string>{"edit", "retry"}));
  EXPECT_EQ(value(store("saga").act({"compensate", {order().id}, "ann"})).count, 1);
  pass(milliseconds(100));
  EXPECT_EQ(order().phase, Phase::retrying);
  EXPECT_EQ(barred(), (std::set<std::string>{"compensate", "signal"}));
  EXPECT_NE(history().find("charge compensation failed!"), std::string::npos) << history();
}

TEST_F(RunningSaga, IsRetriedNowAlthoughItsTargetIsPaused) {
  begin("throwException: {exceptionType: rejected, message: no}", "to: 'mock:refund'", "42",
        [this] {
          Error down(ErrorKind::not_connected, "down");
          down.retry_after = std::chrono::seconds(50);
          mock("refund").fail_next(3, down);
        });
  for (int attempts = 1; attempts <= 3; ++attempts) {
    EXPECT_EQ(order().attempts, attempts);
    EXPECT_EQ(order().error, "charge: down");
    EXPECT_EQ(value(store("saga").act({"retry", {order().id}, "ann"})).count, 1);
    pass(milliseconds(100));
  }
  EXPECT_EQ(order().state + ", " + order().error, "compensated, charge: no");
}

TEST_F(RunningSaga, TellsItsCallerOfATimeoutThatAnotherRunHasFound) {
  database("SELECT 1", "{name: sagas, type: drom.sqlSagaService}");
  route(
      "order", "seda:order",
      "saga: {name: order, correlation: {constant: '42'}, timeout: 1s, steps: [sagaStep: {name: slow, "
      "steps: [delay: {constant: '3000'}]}]}, setBody: {header: SagaStatus}, to: 'mock:told'");
  start();
  send("seda:order", "");
  pass(milliseconds(5000));
  EXPECT_EQ(bodies("told"), "compensated");
}

TEST_F(RunningSaga, GoesOnWithTheEditedInputOfItsParkedStep) {
  begin("throwException: {exceptionType: rejected, message: no}",
        "validate: {simple: \"${body} == 'good'\"}, to: 'mock:refunded'", "bad");
  pass(milliseconds(60'000));
  EXPECT_EQ(order().wait.text, "an operator: the compensation of step 'charge' was given up");
  EXPECT_EQ(order().wait.target, "direct:refund");
  const work::StoredMessage mended{"good"};
  EXPECT_EQ(value(store("saga").act({"edit", {order().id}, "ann", "", mended})).count, 1);
  pass(milliseconds(2000));
  EXPECT_EQ(bodies("refunded"), "good");
  EXPECT_EQ(order().phase, Phase::done);
  EXPECT_EQ(order().error, "charge: no") << "why it went back, not why the refund was parked";
  EXPECT_EQ(value(store("saga").show(order().id)).originals.at(0).body, "bad");
}

}  // namespace
}  // namespace drom::saga
