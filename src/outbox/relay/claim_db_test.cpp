// The outbox on real databases: table contract, producer in the unit of work, relay, several
// relays, failures and restarts. Numbers C.. are the public failure cases of the fault list.
#include <algorithm>
#include <map>
#include <set>

#include "outbox/operate/outbox_work.hpp"
#include "outbox/relay/pump_fixture.hpp"
#include "outbox/relay/sent_purge.hpp"
#include "outbox/relay/sql_store.hpp"
#include "support/slowdown.hpp"
#include "support/sql_fixture.hpp"

namespace drom::outbox {
namespace {

using std::chrono::seconds;

class OutboxDb : public testing::SqlTest {
 protected:
  void SetUp() override {
    SqlTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    options.uri = "outbox:x";
    options.table = "outbox_x";
    options.headers = {"*"};
    options.policy.retry = Backoff{milliseconds(20), 2, milliseconds(200), 0};
    options.policy.pause = Backoff{milliseconds(20), 2, milliseconds(100), 0};
    options.policy.poll_min = milliseconds(5);
    options.policy.poll_max = milliseconds(20);
    options.policy.lease = slowed(milliseconds(600));
    producer = make_producer(services(*database), options);
    open(*producer);
  }
  void TearDown() override {
    for (auto& pump : pumps) stop(*pump);
    pumps.clear();
    producer.reset();
    SqlTest::TearDown();
  }

  OutboxServices services(sql::Database& on) {
    return OutboxServices{{harness.io(), *clock, harness.captured, harness.rng(), harness}, on};
  }
  void open(Producer& p) {
    const Result<void> opened = harness.run(p.open());
    ASSERT_TRUE(opened.ok()) << opened.error().message();
  }
  void send(Batch& batch) {
    Scope scope = harness.scope();
    harness.run(producer->run(batch, scope));
  }
  void send(std::string body, std::string key, UnitOfWork* unit = nullptr) {
    Batch batch;
    Exchange exchange;
    exchange.message.body = std::move(body);
    exchange.key = std::move(key);
    exchange.unit = unit;
    batch.push_back(std::move(exchange));
    send(batch);
    EXPECT_FALSE(batch[0].failed()) << batch[0].error->message();
  }

  Pump& start(Handler handler = {}, sql::Database* on = nullptr, bool hold = false) {
    auto pump = std::make_unique<Pump>();
    pump->name = "relay" + std::to_string(pumps.size() + 1);
    pump->handler = std::move(handler);
    pump->seen = &seen;
    pump->hold = hold;
    pump->start(harness, make_consumer(services(on ? *on : *database), options));
    return *pumps.emplace_back(std::move(pump));
  }
  void stop(Pump& pump) {
    if (!pump.consumer) return;
    pump.stopping = true;
    pump.consumer->stop();
    EXPECT_TRUE(until([&] { return pump.ended; }));
    harness.run(pump.consumer->close());
    pump.consumer.reset();
  }
  std::string key() const { return like_mysql() ? "`key`" : "key"; }  // a word of MySQL's own
  int64_t in_state(const std::string& state) {
    return number("SELECT count(*) FROM outbox_x WHERE status = '" + state + "'");
  }
  bool wait_for(size_t count) {
    return until([&] { return seen.size() >= count; });
  }
  // First deliveries of each key in the order of their ids.
  void expect_key_order() {
    std::map<std::string, int64_t> last;
    std::set<int64_t> known;
    for (const Seen& s : seen) {
      if (!known.insert(s.id).second || s.key.empty()) continue;
      EXPECT_GT(s.id, last[s.key]) << "key " << s.key;
      last[s.key] = s.id;
    }
  }
  std::set<int64_t> distinct() const {
    std::set<int64_t> ids;
    for (const Seen& s : seen) ids.insert(s.id);
    return ids;
  }
  bool all_sent() {
    return until([&] { return in_state("due") == 0; });
  }
  std::vector<std::string> bodies() const {
    std::vector<std::string> out;
    for (const Seen& s : seen) out.push_back(s.body);
    return out;
  }

  OutboxOptions options;
  std::unique_ptr<Producer> producer;
  std::vector<std::unique_ptr<Pump>> pumps;
  std::vector<Seen> seen;
};

ExpressionPtr always(std::string_view text) {
  ExpressionError problem;
  return compile_expression("constant", text, ExpressionUse::value, problem);
}

// Where a database has a server, relays share the keys by leases; beside a SQLite file a lock
// admits one relay, and there is one writer at a time.
class OutboxServerDb : public OutboxDb {};
class OutboxFileDb : public OutboxDb {};

// --- contract and producer ----------------------------------------------------------------------

TEST_P(OutboxDb, ABareInsertOfAnotherProgramIsEnough) {
  run("INSERT INTO outbox_x (" + key() +
      ", type, payload) VALUES ('k', 'order.created', '{\"id\":1}')");
  run("INSERT INTO outbox_x (payload) VALUES ('only')");
  start();
  ASSERT_TRUE(wait_for(2));
  EXPECT_EQ(bodies(), (std::vector<std::string>{"{\"id\":1}", "only"}));
  EXPECT_EQ(seen[0].event_id.size(), 36u);
  EXPECT_NE(seen[0].event_id, seen[1].event_id);
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(in_state("sent"), 2);
}

TEST_P(OutboxDb, ARowExistsExactlyWhenItsUnitOfWorkCommits) {
  run("CREATE TABLE orders (id INTEGER PRIMARY KEY)");
  for (const bool commit : {false, true}) {
    UnitOfWork unit;
    Exchange exchange;
    exchange.unit = &unit;
    List none;
    ASSERT_TRUE(
        harness.run(sql::execute(exchange, *database, "INSERT INTO orders (id) VALUES (1)", none))
            .ok());
    send("event", "k", &unit);
    if (commit) {
      EXPECT_TRUE(harness.run(unit.commit()).ok());
    } else {
      harness.run(unit.rollback());
    }
    EXPECT_EQ(number("SELECT count(*) FROM orders"), commit ? 1 : 0);
    EXPECT_EQ(number("SELECT count(*) FROM outbox_x"), commit ? 1 : 0);
  }
}

// Keys of Kafka are often numbers of four or eight bytes.
TEST_P(OutboxDb, AKeyMayBeAnyBytes) {
  for (const std::string& bytes : {std::string("\0\0\0\1", 4), std::string("a\0b", 3),
                                   std::string("\xff\xfe"), std::string("\0", 1)})
    send("x", bytes);
  std::vector<std::string> keys;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    keys.emplace_back(exchange.message.headers.find("outbox.key")->raw());
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(4));
  EXPECT_TRUE(all_sent());
  let_pass(milliseconds(100));
  EXPECT_EQ(keys, (std::vector<std::string>{std::string("\0\0\0\1", 4), std::string("a\0b", 3),
                                            "\xff\xfe", std::string("\0", 1)}));
}

TEST_P(OutboxFileDb, ARowThatAnotherProgramGaveAKeyOfNulIsSentOnce) {
  run("INSERT INTO outbox_x (key, payload) VALUES (char(0, 1), 'x')");
  start();
  ASSERT_TRUE(wait_for(1));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(seen.size(), 1u);
}

TEST_P(OutboxDb, ABatchIsInsertedTogetherAndIsCutAtABadRow) {
  options.type = make_expression(
      [](const Exchange& exchange) { return Value(exchange.message.headers.text("type")); });
  producer = make_producer(services(*database), options);
  open(*producer);
  Batch batch;
  for (int i = 0; i < 20; ++i) {
    Exchange exchange;
    exchange.message.body = "b" + std::to_string(i);
    batch.push_back(std::move(exchange));
  }
  // PostgreSQL takes no NUL in a text.
  if (postgres()) batch[7].message.headers.set("type", std::string("a\0b", 3));
  send(batch);
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x"), postgres() ? 7 : 20);
  EXPECT_EQ(batch[7].failed(), postgres());
  EXPECT_EQ(batch[8].failed() && batch[8].error->kind == ErrorKind::cancelled, postgres());
}

TEST_P(OutboxDb, OptionsGiveKeyTypeIdAndDelay) {
  options.key = make_expression([](const Exchange&) { return Value("K"); });
  options.type = make_expression([](const Exchange&) { return Value("T"); });
  options.event_id = make_expression([](const Exchange&) { return Value("E"); });
  options.delay = make_expression([](const Exchange&) { return Value("1h"); });
  producer = make_producer(services(*database), options);
  open(*producer);
  send("later", "");
  const sql::Rows rows = run("SELECT t.key, t.type, t.event_id FROM outbox_x AS t");
  EXPECT_EQ(rows.rows[0], (List{"K", "T", "E"}));
  // It waits, and holds nobody back.
  run("INSERT INTO outbox_x (" + key() + ", payload) VALUES ('K', 'now')");
  start();
  ASSERT_TRUE(wait_for(1));
  let_pass(milliseconds(100));
  EXPECT_EQ(bodies(), std::vector<std::string>{"now"});
  EXPECT_TRUE(until([&] { return in_state("due") == 1; }));
}

TEST_P(OutboxDb, NullBytesAndHeadersSurviveTheTable) {  // C11
  Batch batch;
  for (const Value& body : {Value(), Value(""), Value(Bytes(std::string("\xff\0", 2)))}) {
    Exchange exchange;
    exchange.message.body = body;
    exchange.message.headers.set("tenant", "a");
    batch.push_back(std::move(exchange));
  }
  send(batch);
  Pump& pump = start({}, nullptr, true);
  ASSERT_TRUE(until([&] { return pump.held.size() == 3; }));
  EXPECT_TRUE(pump.held[0].message.body.is_null());
  EXPECT_EQ(pump.held[1].message.body, Value(Bytes(std::string())));
  EXPECT_EQ(pump.held[2].message.body.raw(), std::string_view("\xff\0", 2));
  EXPECT_EQ(pump.held[2].message.headers.text("tenant"), "a");
}

TEST_P(OutboxDb, WithoutCreateTableAMissingTableIsAConfigError) {
  options.table = "outbox_other";
  options.create_table = false;
  const auto other = make_producer(services(*database), options);
  const Result<void> opened = harness.run(other->open());
  ASSERT_FALSE(opened.ok());
  EXPECT_EQ(opened.error().kind, ErrorKind::config);
  EXPECT_NE(opened.error().hint.find("drom outbox init"), std::string::npos);
}

TEST_P(OutboxDb, ATableOfAnotherShapeIsNamedWithTheRemedy) {
  run("CREATE TABLE outbox_odd (id INTEGER PRIMARY KEY, payload TEXT)");
  options.table = "outbox_odd";
  const auto consumer = make_consumer(services(*database), options);
  const Result<void> opened = harness.run(consumer->open());
  ASSERT_FALSE(opened.ok());
  EXPECT_EQ(opened.error().kind, ErrorKind::config);
  EXPECT_NE(opened.error().what.find("outbox_odd"), std::string::npos);
}

// --- relay --------------------------------------------------------------------------------------

TEST_P(OutboxDb, DeliversEverythingOnceInOrderPerKey) {
  for (int i = 0; i < 300; ++i) send("b" + std::to_string(i), "key" + std::to_string(i % 7));
  options.policy.read_max = 50;
  start();
  ASSERT_TRUE(wait_for(300));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(seen.size(), 300u);
  EXPECT_EQ(distinct().size(), 300u);
  expect_key_order();
}

TEST_P(OutboxDb, AWriterWakesTheRelayAtOnce) {
  options.policy.poll_min = options.policy.poll_max = seconds(60);
  start();
  let_pass(milliseconds(50));
  send("hello", "k");
  EXPECT_TRUE(until([&] { return seen.size() == 1; }, seconds(3)));
}

TEST_P(OutboxDb, ALargeBacklogInOneBatchNeverBlocksItsOwnMarks) {  // C02
  run(like_mysql()
          ? "INSERT INTO outbox_x (`key`, payload) SELECT concat('k', seq % 50), 'p' FROM " +
                series(2000)
      : postgres() ? "INSERT INTO outbox_x (key, payload) SELECT 'k' || i % 50, 'p' FROM "
                     "generate_series(1, 2000) AS i"
                   : "INSERT INTO outbox_x (key, payload) WITH RECURSIVE n(i) AS (SELECT 1 UNION "
                     "ALL SELECT i + 1 FROM n WHERE i < 2000) SELECT 'k' || i % 50, 'p' FROM n");
  options.policy.read_max = 2000;
  start();
  ASSERT_TRUE(wait_for(2000));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(distinct().size(), 2000u);
  EXPECT_EQ(seen.size(), 2000u);
}

TEST_P(OutboxDb, AFailedHeadHoldsItsKeyBackAndOnlyItsKey) {
  for (int i = 1; i <= 4; ++i) send("a" + std::to_string(i), "a");
  send("b1", "b");
  int failures = 0;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    // Errors may quote what a server has sent: no valid UTF-8.
    if (exchange.message.body.raw() == "a2" && failures++ < 3) return transient("boom\xff");
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(5));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(seen.size(), 5u);
  expect_key_order();
  EXPECT_EQ(number("SELECT attempts FROM outbox_x WHERE payload = 'a2'"), 3);
  EXPECT_EQ(run("SELECT last_error FROM outbox_x WHERE payload = 'a2'").rows[0][0],
            Value("boom\uFFFD"));
}

TEST_P(OutboxDb, ARedeliveryHasTheSameEventId) {
  send("x", "k");
  std::set<std::string> ids;
  int calls = 0;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    ids.insert(std::string(exchange.message.headers.text("eventId")));
    EXPECT_EQ(*exchange.message.headers.find("outbox.attempts"), Value(calls));
    return ++calls < 3 ? std::optional(transient()) : std::nullopt;
  });
  ASSERT_TRUE(wait_for(1));
  EXPECT_EQ(calls, 3);
  EXPECT_EQ(ids.size(), 1u);
}

TEST_P(OutboxDb, AfterTheLastAttemptTheRowIsDeadAndItsKeyGoesOn) {
  options.policy.attempts_max = 3;
  send("bad", "k");
  send("good", "k");
  send("wrong", "w");
  int calls = 0;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.message.body.raw() == "bad") return ++calls, transient();
    if (exchange.message.body.raw() == "wrong") return Error(ErrorKind::data, "no JSON");
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(1));
  EXPECT_TRUE(until([&] { return in_state("dead") == 2; }));
  EXPECT_EQ(calls, 3);
  EXPECT_EQ(bodies(), std::vector<std::string>{"good"});
  EXPECT_EQ(number("SELECT attempts FROM outbox_x WHERE payload = 'wrong'"), 1);
}

TEST_P(OutboxDb, WithoutOrderAFailureHoldsUpNobody) {
  options.policy.ordering = Ordering::none;
  send("bad", "k");
  send("good", "k");
  start([&](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.message.body.raw() == "bad" && seen.empty()) return transient();
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(2));
  EXPECT_EQ(bodies(), (std::vector<std::string>{"good", "bad"}));
  EXPECT_EQ(seen[0].key, "k") << "the key still travels";
}

TEST_P(OutboxDb, InTotalOrderAFailureHoldsUpAll) {
  options.policy.ordering = Ordering::total;
  for (const char* body : {"a", "b", "c", "d"}) send(body, std::string("key of ") + body);
  int failures = 0;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.message.body.raw() == "b" && failures++ < 2) return transient();
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(4));
  EXPECT_EQ(bodies(), (std::vector<std::string>{"a", "b", "c", "d"}));
  EXPECT_EQ(seen[3].key, "key of d");
}

TEST_P(OutboxServerDb, InTotalOrderOneRelayWorksAndAnotherTakesOver) {
  options.policy.lease = std::max(options.policy.lease, milliseconds(6000));  // must not lapse
  options.policy.ordering = Ordering::total;
  for (int i = 0; i < 20; ++i) send(std::to_string(i), "k" + std::to_string(i % 5));
  Pump& first = start();
  ASSERT_TRUE(wait_for(20));
  start();
  for (int i = 20; i < 40; ++i) send(std::to_string(i), "k" + std::to_string(i % 5));
  ASSERT_TRUE(wait_for(40));
  stop(first);
  for (int i = 40; i < 60; ++i) send(std::to_string(i), "k" + std::to_string(i % 5));
  ASSERT_TRUE(wait_for(60));
  for (size_t i = 0; i < seen.size(); ++i) {
    EXPECT_EQ(seen[i].body, std::to_string(i));
    EXPECT_EQ(seen[i].relay, i < 40 ? "relay1" : "relay2");
  }
}

TEST_P(OutboxDb, ARowThatHasExpiredIsDeadAndItsKeyGoesOn) {
  options.time_to_live = always("1ms");
  producer = make_producer(services(*database), options);
  open(*producer);
  send("late", "k");
  options.time_to_live = always("1h");
  producer = make_producer(services(*database), options);
  open(*producer);
  send("fresh", "k");
  let_pass(milliseconds(20));
  start();
  ASSERT_TRUE(wait_for(1));
  ASSERT_TRUE(all_sent());
  EXPECT_EQ(bodies(), std::vector<std::string>{"fresh"});
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x WHERE status = 'dead' AND payload = 'late' AND "
                   "attempts = 0 AND last_error LIKE 'expired%'"),
            1);
}

TEST_P(OutboxDb, AParkedRowHoldsItsKeyUntilSomebodyRetriesIt) {
  options.policy.attempts_max = 1;
  options.policy.on_exhausted = OnExhausted::park;
  send("bad", "k");
  send("good", "k");
  send("other", "o");
  bool healed = false;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.message.body.raw() == "bad" && !healed) return transient();
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(1));
  ASSERT_TRUE(until([&] { return in_state("parked") == 1; }));
  EXPECT_EQ(bodies(), std::vector<std::string>{"other"});
  healed = true;
  OutboxWork store(*database, *clock, {own_shape("outbox_x"), "x"});
  EXPECT_EQ(harness.run(store.act({"retry", {"1"}, "ann"})).value().count, 1);
  ASSERT_TRUE(wait_for(3));
  EXPECT_EQ(bodies(), (std::vector<std::string>{"other", "bad", "good"}));
}

TEST_P(OutboxDb, AnOutageCostsNoAttemptsAndLosesNothing) {  // C10
  options.policy.attempts_max = 2;
  for (int i = 0; i < 20; ++i) send("b" + std::to_string(i), "k" + std::to_string(i % 4));
  bool up = false;
  int calls = 0;
  start([&](const Exchange&) -> std::optional<Error> {
    if (up) return std::nullopt;
    ++calls;
    return Error(ErrorKind::not_connected, "connection refused");
  });
  let_pass(milliseconds(500));
  EXPECT_TRUE(until([&] { return calls > 1; }));
  EXPECT_LT(calls, 60) << "pauses must slow it down";
  EXPECT_EQ(in_state("due"), 20);
  EXPECT_EQ(number("SELECT max(attempts) FROM outbox_x"), 0);
  up = true;
  ASSERT_TRUE(wait_for(20));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(seen.size(), 20u);
  expect_key_order();
}

TEST_P(OutboxDb, ATargetThatAnswersButServesNobodyCostsNoAttemptEither) {
  options.policy.attempts_max = 2;
  for (int i = 0; i < 20; ++i) send("b" + std::to_string(i), "k" + std::to_string(i % 4));
  bool up = false;
  int calls = 0;
  start([&](const Exchange&) -> std::optional<Error> {
    if (up) return std::nullopt;
    ++calls;
    return Error(ErrorKind::transient, "answered 503 Service Unavailable");
  });
  EXPECT_TRUE(until([&] { return calls > 8; }));
  EXPECT_EQ(in_state("due"), 20);
  EXPECT_EQ(number("SELECT max(attempts) FROM outbox_x"), 0);
  up = true;
  ASSERT_TRUE(wait_for(20));
  EXPECT_TRUE(all_sent());
  expect_key_order();
}

TEST_P(OutboxDb, DeadRowsGetOneMoreAttemptNowAndThen) {
  options.policy.attempts_max = 1;
  options.retry_dead = milliseconds(200);
  send("bad", "k");
  send("good", "k");
  int calls = 0;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.message.body.raw() == "bad" && ++calls < 4) return transient();
    return std::nullopt;
  });
  ASSERT_TRUE(wait_for(2));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(bodies(), (std::vector<std::string>{"good", "bad"}));
  EXPECT_EQ(number("SELECT attempts FROM outbox_x WHERE payload = 'bad'"), 3);
}

TEST_P(OutboxDb, ATargetThatRefusesEverythingCostsNoRowAndTheTableSaysWhy) {
  options.policy.attempts_max = 1;
  options.policy.pause.maximum = milliseconds(200);
  for (int i = 0; i < 20; ++i) send("b" + std::to_string(i), "k" + std::to_string(i % 4));
  bool mended = false;
  start([&](const Exchange&) -> std::optional<Error> {
    if (mended) return std::nullopt;
    return Error(ErrorKind::denied, "wrong password");
  });
  ASSERT_TRUE(until([&] {
    return number("SELECT count(*) FROM outbox_x WHERE last_error = 'wrong password'") == 4;
  })) << "the first row of each key";
  EXPECT_EQ(in_state("due"), 20);
  EXPECT_EQ(number("SELECT max(attempts) FROM outbox_x"), 0);
  mended = true;
  ASSERT_TRUE(wait_for(20));
  EXPECT_TRUE(all_sent());
  expect_key_order();
}

TEST_P(OutboxDb, StoppingInTheMiddleKeepsWhatWasSentAndGivesBackTheRest) {  // C08
  for (int i = 1; i <= 3; ++i) send("b" + std::to_string(i), "k" + std::to_string(i));
  Pump& pump = start({}, nullptr, true);
  ASSERT_TRUE(until([&] { return pump.held.size() == 3; }));
  std::vector<Receipt> receipts;
  const Outcome outcomes[] = {Outcome::done, Outcome::released, Outcome::released};
  pump.stopping = true;
  pump.consumer->stop();
  for (size_t i = 0; i < 3; ++i) {
    Receipt receipt;
    receipt.exchange = std::move(pump.held[i]);
    receipt.outcome = outcomes[i];
    receipts.push_back(std::move(receipt));
  }
  ASSERT_TRUE(harness.run(pump.consumer->settle(std::move(receipts))).ok());
  stop(pump);
  EXPECT_EQ(in_state("sent"), 1);
  EXPECT_EQ(number("SELECT count(*) FROM drom_lease WHERE owner <> ''"), 0);
  start();
  ASSERT_TRUE(wait_for(2));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(bodies(), (std::vector<std::string>{"b2", "b3"}));
}

TEST_P(OutboxDb, OpensAndClosesAgainAndStopBeforeOpenIsFine) {
  send("one", "k");
  Pump& pump = start();
  ASSERT_TRUE(wait_for(1));
  stop(pump);
  auto consumer = make_consumer(services(*database), options);
  consumer->stop();
  harness.run(consumer->close());
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(harness.run(consumer->open()).ok());
    ASSERT_TRUE(harness.run(consumer->open()).ok());
    harness.run(consumer->close());
    harness.run(consumer->close());
  }
}

TEST_P(OutboxDb, ALostLeaseIsFenced) {
  send("x", "k");
  Pump& pump = start({}, nullptr, true);
  ASSERT_TRUE(until([&] { return pump.held.size() == 1; }));
  run("UPDATE drom_lease SET owner = 'other', token = token + 1 WHERE bucket >= 0");
  Receipt receipt;
  receipt.exchange = std::move(pump.held[0]);
  receipt.outcome = Outcome::done;
  std::vector<Receipt> receipts;
  receipts.push_back(std::move(receipt));
  ASSERT_TRUE(harness.run(pump.consumer->settle(std::move(receipts))).ok());
  let_pass(milliseconds(100));
  EXPECT_EQ(in_state("due"), 1) << "the mark of a relay without the lease changes nothing";
}

TEST_P(OutboxDb, ARowThatCannotBeReadDiesAloneWithAReason) {
  run("INSERT INTO outbox_x (payload, headers) VALUES ('x', '{broken')");
  send("fine", "k");
  start();
  ASSERT_TRUE(wait_for(1));
  EXPECT_TRUE(until([&] { return in_state("dead") == 1; }));
  EXPECT_NE(run("SELECT last_error FROM outbox_x WHERE status = 'dead'")
                .rows[0][0]
                .to_text()
                .find("headers"),
            std::string::npos);
}

TEST_P(OutboxDb, DeletesSentRowsWhenAsked) {
  options.sent = SentPolicy::remove;
  for (int i = 0; i < 10; ++i) send("b", "k");
  start();
  ASSERT_TRUE(wait_for(10));
  EXPECT_TRUE(until([&] { return number("SELECT count(*) FROM outbox_x") == 0; }));
}

TEST_P(OutboxDb, PurgesOldSentRowsAndNothingElse) {
  for (int i = 0; i < 10; ++i) send("b", "k");
  Pump& pump = start();
  ASSERT_TRUE(wait_for(10));
  EXPECT_TRUE(all_sent());
  stop(pump);
  run(like_mysql() ? "UPDATE outbox_x SET sent_at = utc_timestamp() - INTERVAL 2 DAY WHERE id <= 6"
      : postgres() ? "UPDATE outbox_x SET sent_at = now() - interval '2 days' WHERE id <= 6"
                   : "UPDATE outbox_x SET sent_at = datetime('now', '-2 days') WHERE id <= 6");
  run("UPDATE outbox_x SET status = 'dead' WHERE id = 1");
  options.policy.purge_max = 2;
  options.retention = std::chrono::hours(24);
  start();
  EXPECT_TRUE(until([&] { return number("SELECT count(*) FROM outbox_x") == 5; }));
  let_pass(milliseconds(250));
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x"), 5);
  EXPECT_EQ(in_state("dead"), 1);
}

TEST_P(OutboxFileDb, ThePurgeRestsAmongOldRowsThatStayAndThenGoesOn) {
  run("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i <= 100000) INSERT INTO "
      "outbox_x (event_id, status, created_at, sent_at) SELECT i, CASE WHEN i > 100000 THEN 'sent' ELSE "
      "'dead' END, '2001-01-01T00:00:00Z', '2001-01-01T00:00:00Z' FROM n");
  SentPurge purge(*database, own_shape(options.table), std::chrono::hours(24));
  EXPECT_TRUE(harness.run(purge.run(50'000)).value().more);
  EXPECT_FALSE(harness.run(purge.run(50'000)).value().more);
  EXPECT_EQ(harness.run(purge.run(50'000)).value().deleted, 1u);
}

// --- several relays -----------------------------------------------------------------------------

TEST_P(OutboxDb, TwoRelaysNeverSendARowTwice) {  // C05, C04
  const auto second = connect();
  for (int i = 0; i < 100; ++i) send("b" + std::to_string(i), "key" + std::to_string(i % 20));
  start();
  start({}, second.get());
  for (int i = 100; i < 500; ++i) send("b" + std::to_string(i), "key" + std::to_string(i % 20));
  ASSERT_TRUE(wait_for(500));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(seen.size(), 500u);
  EXPECT_EQ(distinct().size(), 500u);
  expect_key_order();
}

TEST_P(OutboxServerDb, RelaysShareTheKeysAndTakeOverWhenOneLeaves) {
  const auto second = connect();
  Pump& one = start();
  start({}, second.get());
  ASSERT_TRUE(until([&] {
    return number("SELECT count(*) FROM drom_lease WHERE bucket >= 0 AND owner <> ''") == 64 &&
           number(
               "SELECT count(DISTINCT owner) FROM drom_lease WHERE bucket >= 0 AND owner <> ''") ==
               2 &&
           number(
               "SELECT min(n) FROM (SELECT count(*) AS n FROM drom_lease WHERE bucket >= 0 AND "
               "owner <> '' GROUP BY owner) AS c") == 32;
  })) << "each takes half";
  for (int i = 0; i < 200; ++i) send("b", "key" + std::to_string(i % 40));
  ASSERT_TRUE(wait_for(200));
  EXPECT_TRUE(all_sent());
  std::set<std::string> workers;
  for (const Seen& s : seen) workers.insert(s.relay);
  EXPECT_EQ(workers.size(), 2u);
  expect_key_order();
  stop(one);
  for (int i = 0; i < 100; ++i) send("b", "key" + std::to_string(i % 40));
  ASSERT_TRUE(wait_for(300));
  EXPECT_EQ(seen.size(), 300u);
  expect_key_order();
}

TEST_P(OutboxServerDb, AFrozenRelayIsReplacedAfterItsLeaseAndRefusedWhenItWakes) {  // C04
  UnsureDatabase frozen(connect(), *clock);
  for (int i = 1; i <= 10; ++i) {
    send("v" + std::to_string(i), "acc-1");
    send("w" + std::to_string(i), "acc-2");
  }
  Pump& one = start({}, &frozen, true);
  ASSERT_TRUE(until([&] { return !one.held.empty(); }));
  const size_t taken = one.held.size();
  frozen.frozen = true;
  start();
  ASSERT_TRUE(wait_for(20)) << "the second takes over after the lease";
  EXPECT_TRUE(all_sent());
  expect_key_order();
  // The zombie finishes its work; nothing it says counts any more.
  run("UPDATE outbox_x SET status = 'due', available_at = " +
      Syntax::of(GetParam()).after_ms("3600000") + " WHERE id = 1");
  one.hold = false;
  std::vector<Receipt> receipts;
  for (Exchange& exchange : one.held) {
    Receipt receipt;
    receipt.exchange = std::move(exchange);
    receipt.outcome = Outcome::done;
    receipts.push_back(std::move(receipt));
  }
  EXPECT_EQ(receipts.size(), taken);
  ASSERT_TRUE(harness.run(one.consumer->settle(std::move(receipts))).ok());
  frozen.frozen = false;
  let_pass(milliseconds(200));
  EXPECT_EQ(in_state("due"), 1);
  stop(one);
}

TEST_P(OutboxServerDb, ADeadOwnersLeaseRunsOut) {
  run(like_mysql()
          ? "INSERT INTO drom_lease SELECT 'outbox_x', seq - 1, 'dead', 41, utc_timestamp(3) + "
            "INTERVAL 400000 MICROSECOND FROM " +
                series(64)
          : "INSERT INTO drom_lease SELECT 'outbox_x', b, 'dead', 41, now() + interval '400 ms' "
            "FROM generate_series(0, 63) AS b");
  send("x", "k");
  const SteadyTime before = clock->steady();
  start();
  ASSERT_TRUE(wait_for(1));
  EXPECT_GE(clock->steady() - before, milliseconds(250));
  EXPECT_EQ(number("SELECT min(token) FROM drom_lease WHERE resource = 'outbox_x'"), 42);
}

TEST_P(OutboxFileDb, OnSqliteAFreedLockIsEnoughToTakeOverAtOnce) {
  // What a killed process leaves behind: leases that are far from running out.
  run("INSERT INTO drom_lease SELECT 'outbox_x', value, 'killed', 41, datetime('now', '+1 hour') "
      "FROM json_each('[0,1,2,3,62,63]')");
  send("x", "k");
  start();
  ASSERT_TRUE(until([&] { return seen.size() == 1; }, seconds(2)));
  EXPECT_EQ(number("SELECT count(*) FROM drom_lease WHERE bucket >= 0 AND owner = 'killed'"), 0);
}

TEST_P(OutboxFileDb, ASecondSqliteRelayStandsByUntilTheFirstIsGone) {
  const auto second = connect();
  Pump& one = start();
  send("first", "k");
  ASSERT_TRUE(wait_for(1));
  start({}, second.get());
  send("second", "k");
  ASSERT_TRUE(wait_for(2));
  EXPECT_EQ(seen[1].relay, "relay1");
  stop(one);
  send("third", "k");
  ASSERT_TRUE(wait_for(3));
  EXPECT_EQ(seen[2].relay, "relay2");
}

TEST_P(OutboxServerDb, ARowThatBecomesVisibleLateIsNotSkipped) {  // C01
  start();
  UnitOfWork late, lost;
  send("four", "k", &late);
  send("gap", "k", &lost);
  send("five", "k");
  ASSERT_TRUE(wait_for(1));
  harness.run(lost.rollback());
  let_pass(milliseconds(100));
  EXPECT_TRUE(harness.run(late.commit()).ok());
  ASSERT_TRUE(wait_for(2));
  EXPECT_TRUE(all_sent());
  EXPECT_EQ(bodies(), (std::vector<std::string>{"five", "four"})) << "the order of the commits";
}

// As a join with the leases, of which the planner expects few, all ids would be looked up once for
// each of 64 buckets.
TEST_P(OutboxServerDb, MarksGoThroughTheirIdsOnce) {
  if (like_mysql()) GTEST_SKIP() << "there the statement says which table comes first";
  const Statements statements =
      make_statements(database->dialect(), options.table, SentPolicy::mark);
  std::vector<sql::Command> commands;
  commands.push_back({"SELECT set_config('plan_cache_mode', 'force_generic_plan', true)", {}});
  commands.push_back({"PREPARE marks AS " + statements.mark_sent, {}});
  commands.push_back({"EXPLAIN EXECUTE marks('{1,2,3}', 'outbox_x', 'me', 1, '{4,5,6}')", {}});
  commands.push_back({"DEALLOCATE marks", {}});
  const Result<std::vector<sql::Rows>> done = harness.run(database->execute_all(commands));
  ASSERT_TRUE(done.ok()) << done.error().message();
  std::string plan;
  for (const List& row : (*done)[2].rows) plan += row[0].to_text() + "\n";
  EXPECT_EQ(plan.find("Join"), std::string::npos) << plan;
  EXPECT_EQ(plan.find("Nested Loop"), std::string::npos) << plan;
  EXPECT_NE(plan.find("InitPlan"), std::string::npos) << plan;
}

// SQLite's clock goes on while a statement is read. A row whose time came between its own turn and
// that of the next one of its key was passed by it, about once in 10,000 kills of drom-chaos.
TEST_P(OutboxDb, NothingPassesARowWhoseTimeComesWhileTheTableIsRead) {
  if (!sqlite()) GTEST_SKIP() << "there a statement has one time";
  for (const Ordering ordering : {Ordering::key, Ordering::total}) {
    TableShape shape = own_shape(options.table);
    shape.ordering = ordering;
    const Statements statements = make_statements(database->dialect(), shape, SentPolicy::mark);
    run("DELETE FROM outbox_x");
    run("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 40000) INSERT "
        "INTO outbox_x (key, payload) SELECT CASE WHEN i IN (1, 40000) THEN 'k' ELSE 'other' || i "
        "END, i FROM n");
    run("UPDATE outbox_x SET next_attempt_at = strftime('%Y-%m-%dT%H:%M:%fZ', 'now', '+0.040 "
        "seconds') WHERE payload = '1'");
    // In total order all rows count as of one key, and each that is read looks at those before it.
    const bool total = ordering == Ordering::total;
    const sql::Rows rows = run(statements.read_all, List{"[]", "[]", total ? 10 : 50'000});
    ASSERT_TRUE(total || !rows.rows.empty());
    std::vector<std::string> of_key;
    for (const List& row : rows.rows)
      if (total || row[kColKey].raw() == "k") of_key.push_back(row[kColPayload].to_text());
    if (!of_key.empty()) EXPECT_EQ(of_key.front(), "1");
  }
}

// MySQL counts the rows that hold up nobody as rows of one key, and would go through all of them
// for each row that is due.
TEST_P(OutboxServerDb, BlockersAreLookedUpByTheirIndex) {
  if (!mysql()) GTEST_SKIP() << "there the index holds nothing but blockers";
  run("INSERT INTO outbox_x (`key`, payload, status) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL "
      "SELECT i + 1 FROM n WHERE i < 900) SELECT i, 'x', 'sent' FROM n");
  send("due", "k");
  for (const Ordering ordering : {Ordering::key, Ordering::total}) {
    TableShape shape = own_shape(options.table);
    shape.ordering = ordering;
    const Statements statements = make_statements(database->dialect(), shape, SentPolicy::mark);
    const Result<sql::Rows> plan = harness.run(database->execute(
        "EXPLAIN FORMAT=TRADITIONAL " + statements.read_all, List{"[]", "[]", 512}));
    ASSERT_TRUE(plan.ok()) << plan.error().message();
    std::string way;
    for (size_t i = 0; i < plan->rows.size(); ++i) {
      const Object row = plan->object(i);
      if (row.find("table")->to_text() == "w") way = row.find("key")->to_text();
    }
    EXPECT_EQ(way, ordering == Ordering::key ? "outbox_x_wait" : "outbox_x_due");
  }
}

// --- operators ----------------------------------------------------------------------------------

TEST_P(OutboxDb, EveryRowIsInExactlyOneState) {  // C10
  for (int i = 0; i < 30; ++i) send("b" + std::to_string(i), "k" + std::to_string(i % 5));
  options.policy.attempts_max = 2;
  start([&](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.delivery % 7 == 0) return transient();
    if (exchange.delivery % 11 == 0) return Error(ErrorKind::rejected, "no");
    return std::nullopt;
  });
  ASSERT_TRUE(all_sent());
  EXPECT_EQ(in_state("sent") + in_state("dead"), 30);
  EXPECT_EQ(in_state("dead"), 4 + 2);
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x WHERE next_attempt_at IS NOT NULL"), 0);
}

INSTANTIATE_TEST_SUITE_P(Dialects, OutboxDb, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);
INSTANTIATE_TEST_SUITE_P(Dialects, OutboxServerDb, ::testing::ValuesIn(testing::server_dialects()),
                         testing::dialect_name);
INSTANTIATE_TEST_SUITE_P(Dialects, OutboxFileDb, ::testing::Values(sql::Dialect::sqlite),
                         testing::dialect_name);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(OutboxServerDb);

}  // namespace
}  // namespace drom::outbox
