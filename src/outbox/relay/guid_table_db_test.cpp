// Tables without a counter: a GUID names each row, and at most a time orders them.
#include <set>

#include "outbox/operate/outbox_work.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/relay/foreign_table_fixture.hpp"
#include "outbox/relay/sent_purge.hpp"
#include "outbox/relay/sql_store.hpp"

namespace drom::outbox {
namespace {

class GuidTableDb : public ForeignDb {
 protected:
  std::string time_type() const {
    return postgres() ? "timestamptz" : like_mysql() ? "datetime(6)" : "TEXT";
  }
  void create(std::string id = "", const std::string& storage = "") {
    if (id.empty())
      id = sqlserver()    ? "uniqueidentifier"
           : postgres()   ? "uuid"
           : like_mysql() ? "char(36) CHARACTER SET ascii"
                          : "TEXT";
    run("CREATE TABLE events (id " + id +
        " PRIMARY KEY, owner varchar(20), payload text, created " + time_type() + ", sent " +
        time_type() + ")" + (sqlite() ? storage : ""));
  }
  // Ids descend, so that their order is not that of the rows.
  std::string values(const std::string& payload, int second, const std::string& key) {
    return "('00000000-0000-4000-8000-000000" + std::to_string(next_id_--) + "', '" + key + "', '" +
           payload + "', '2020-01-01 00:00:" + std::to_string(10 + second) + "', NULL)";
  }
  void add(const std::string& payload, int second, const std::string& key = "") {
    run("INSERT INTO events VALUES " + values(payload, second, key));
  }
  static OptionList options(const OptionList& more = {}) {
    OptionList out = {{"format", "mapped"},
                      {"table", "events"},
                      {"keyColumn", "owner"},
                      {"createdColumn", "created"},
                      {"sentColumn", "sent"}};
    out.insert(out.end(), more.begin(), more.end());
    return out;
  }
  TableShape resolved() {
    return harness.run(prepare_shape(*database, shape_of(read(options())), SentPolicy::mark, true))
        .value();
  }
  int64_t act(const std::string& action, const work::Item& row) {
    OutboxWork store(*database, *clock, {resolved(), "events"});
    const Result<work::Changed> done = harness.run(store.act({action, {row.id}, "ann"}));
    EXPECT_TRUE(done.ok()) << done.error().message();
    return done ? done->count : -1;
  }
  bool all_marked() { return becomes("SELECT count(*) FROM events WHERE sent IS NULL", 0); }
  std::string warnings(const OptionList& given) {
    const Result<TableShape> shape =
        harness.run(prepare_shape(*database, shape_of(read(given)), SentPolicy::remove, true));
    std::string out;
    for (const Error& one : harness.run(table_warnings(*database, shape.value()))) out += one.what;
    return out;
  }

 private:
  int next_id_ = 999'999;
};

TEST_P(GuidTableDb, TheOldestRowGoesFirstAndALateOneIsNotSkipped) {
  create();
  add("second", 2);
  add("third", 3);
  add("first", 1);
  start(options());
  ASSERT_TRUE(wait_for(3));
  add("late", 0);
  ASSERT_TRUE(wait_for(4));
  EXPECT_TRUE(all_marked());
  EXPECT_EQ(bodies, (BodyList{"first", "second", "third", "late"}));
  EXPECT_EQ(seen[0].message.headers.text("eventId"), "00000000-0000-4000-8000-000000999997");
  EXPECT_EQ(warnings(options()), "");
}

TEST_P(GuidTableDb, MoreRowsOfOneTimeThanOneReadTakesAreSentOnceInStorageOrder) {
  create();
  std::string rows;
  BodyList expected;
  for (int i = 0; i < 700; ++i) {
    expected.push_back(std::to_string(i));
    rows += (i > 0 ? ", " : "") + values(expected.back(), 0, "");
  }
  run("INSERT INTO events VALUES " + rows);
  if (like_mysql()) std::ranges::reverse(expected);
  start(options());
  ASSERT_TRUE(wait_for(700));
  EXPECT_TRUE(all_marked());
  EXPECT_EQ(bodies, expected);
}

TEST_P(GuidTableDb, AnIndexOnMarkerAndTimeNeedsNoSort) {
  create();
  run("CREATE INDEX events_due ON events (sent, created)");
  const char* const order = sqlserver()    ? R"(t."created", t."id")"
                            : postgres()   ? R"(t."sent", t."created")"
                            : like_mysql() ? "t.`created`, t.`id`"
                                           : R"(t."created")";
  EXPECT_EQ(resolved().order, order);
  add("second", 2);
  add("first", 1);
  start(options());
  ASSERT_TRUE(wait_for(2));
  EXPECT_EQ(bodies, (BodyList{"first", "second"}));
}

TEST_P(GuidTableDb, AFailedRowHoldsBackItsKeyOnly) {
  create();
  add("a1", 1, "a");
  add("a2", 2, "a");
  add("b1", 3, "b");
  failures["a1"] = 3;
  start(options());
  ASSERT_TRUE(wait_for(3));
  EXPECT_EQ(bodies, (BodyList{"b1", "a1", "a2"}));
  EXPECT_TRUE(becomes("SELECT count(*) FROM drom_trouble", 0));
}

TEST_P(GuidTableDb, IdsOfEveryTypeAreMarked) {
  using IdPairs = std::vector<std::pair<std::string, std::string>>;
  IdPairs ids = {
      {"char(36)", "'it''s \"short\"'"}, {"varchar(40)", "'Zürich'"}, {"numeric(30)", "12"}};
  if (babelfish()) ids[0].second = "'it''s short'";  // it leaves the escapes of JSON in a text
  if (postgres()) ids.emplace_back("bytea", "'\\x00ff'");
  if (!postgres() && !babelfish())  // which cannot write bytes in hexadecimal
    ids.emplace_back(like_mysql() ? "binary(2)" : "", "x'00ff'");
  if (like_mysql()) ids.emplace_back("varchar(9) CHARACTER SET latin1", "'Zürich'");
  for (const auto& [type, id] : ids) {
    SCOPED_TRACE(type);
    create(type + " NOT NULL", " WITHOUT ROWID");
    run("INSERT INTO events (id, payload) VALUES (" + id + ", 'p')");
    failures["p"] = 1;
    bodies.clear();
    start(options({{"sentPolicy", "archive"}}));
    EXPECT_TRUE(becomes("SELECT count(*) FROM events_archive WHERE id = " + id, 1));
    stop();
    EXPECT_EQ(bodies, BodyList{"p"});
    EXPECT_EQ(number("SELECT count(*) FROM drom_trouble"), 0);
    run("DROP TABLE events");
    run("DROP TABLE events_archive");
  }
}

TEST_P(GuidTableDb, AMarkDoesNotHitTheRowThatTookItsPlace) {
  create();
  add("gone", 1);
  const auto store = make_sql_store(*database, *clock, {.shape = resolved(), .owner = "me"});
  Error failure;
  const LeaseAnswer lease = harness.run(store->lease({{}, kLeaseBuckets}, &failure));
  DataTrip reading;
  reading.read.emplace().max = 1;
  const RelayRow row = harness.run(store->data(reading, &failure)).rows.at(0);
  run("DELETE FROM events");
  add("new", 2);
  DataTrip marking;
  marking.sent.push_back({row.id, row.bucket, lease.held.at(0).token, row.name});
  EXPECT_EQ(harness.run(store->data(marking, &failure)).refused, 1U);
  EXPECT_EQ(number("SELECT count(*) FROM events WHERE sent IS NULL"), 1);
}

TEST_P(GuidTableDb, AnOperatorListsAndRepairsItsRows) {
  create();
  add("bad", 1, "a");
  failures["bad"] = 1;
  start(options({{"maximumAttempts", "1"}, {"failurePolicy", "skip"}}));
  ASSERT_TRUE(becomes("SELECT count(*) FROM drom_trouble WHERE status = 'dead'", 1));
  stop();
  add("held", 2, "b");
  add("gone", 3, "c");
  EXPECT_EQ(harness.run(given_up(*database, resolved())).value().dead, 1);
  OutboxWork store(*database, *clock, {resolved(), "events"});
  const std::vector<work::Item> rows = harness.run(store.list({})).value().items;
  ASSERT_EQ(rows.size(), 3U);
  EXPECT_EQ(rows[0].state, "dead");
  EXPECT_EQ(harness.run(revive_dead(*database, *clock, resolved())).value().rows, 1);
  EXPECT_EQ(act("park", rows[1]), 1);
  EXPECT_EQ(act("discard", rows[2]), 1);
  const Result<std::vector<Finding>> findings =
      harness.run(verify(*database, resolved(), SentPolicy::mark, {}));
  const auto index = std::ranges::find(findings.value(), "indexes", &Finding::check);
  ASSERT_TRUE(harness.run(database->script(index->advice)).ok()) << index->advice;
  start(options());
  ASSERT_TRUE(wait_for(1));
  EXPECT_EQ(act("unpark", rows[1]), 1);
  EXPECT_TRUE(all_marked());
  EXPECT_EQ(bodies, (BodyList{"bad", "held"}));
  EXPECT_EQ(harness.run(purge_sent(*database, *clock, resolved(), std::nullopt)).value().rows, 2);
}

TEST_P(GuidTableDb, RetentionDeletesOnlyOldSentRows) {
  create();
  for (const char* payload : {"old", "due", "old", "new", "old"}) add(payload, 0);
  run("UPDATE events SET sent = created WHERE payload = 'old'");
  run("UPDATE events SET sent = " + Syntax::of(GetParam()).now() + " WHERE payload = 'new'");
  SentPurge retention(*database, resolved(), std::chrono::hours(24));
  int calls = 1;
  while (harness.run(retention.run(2)).value().more) ++calls;
  EXPECT_EQ(calls, 3);
  EXPECT_EQ(number("SELECT count(*) FROM events"), 2);
  EXPECT_EQ(number("SELECT count(*) FROM events WHERE payload = 'old'"), 0);
}

TEST_P(GuidTableDb, DebeziumsTableIsRelayedAsItIsWithWarnings) {
  const std::string trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  run("CREATE TABLE outbox_orders (id varchar(36), aggregatetype text, aggregateid text, type "
      "text, payload text, tracingspancontext text)");
  run("INSERT INTO outbox_orders VALUES ('x', 'order', '7', 'T', 'p', $1)",
      {"#today\ntraceparent=" + trace + "\n"});
  run("INSERT INTO outbox_orders VALUES ('x', 'order', '8', 'T', 'p', NULL)");
  start({{"format", "debezium"}, {"ordering", "none"}});
  ASSERT_TRUE(becomes("SELECT count(*) FROM outbox_orders", 0));
  EXPECT_EQ(seen.at(0).message.headers.text("traceparent"), trace);
  const std::string said = warnings({{"format", "debezium"}});
  EXPECT_NE(said.find("no unique index"), std::string::npos) << said;
}

TEST_P(GuidTableDb, ACounterThatRepeatsSendsNothing) {
  run("CREATE TABLE events (id integer, payload text)");
  run("INSERT INTO events VALUES (1, 'a'), (1, 'b')");
  start({{"format", "mapped"}, {"table", "events"}, {"sentPolicy", "delete"}, {"idColumn", "id"}});
  EXPECT_TRUE(until([&] { return harness.captured.contains("two rows of table events hold 1"); }));
  EXPECT_EQ(bodies, BodyList{});
}

TEST_P(GuidTableDb, TimesInSeveralSpellingsKeepTheirOrder) {
  create(sqlite() ? "TEXT" : "char(1)");
  run("INSERT INTO events (id, payload, created) VALUES ('a', 'second', '2020-01-01 10:00:00'), "
      "('b', 'first', '2020-01-01T09:00:00')");
  start(options());
  ASSERT_TRUE(wait_for(2) && all_marked());
  stop();
  run("CREATE INDEX events_created ON events (created)");
  run("UPDATE events SET sent = NULL");
  start(options());
  ASSERT_TRUE(wait_for(4));
  EXPECT_EQ(bodies, (BodyList{"first", "second", "first", "second"}));
}

class GuidServerDb : public GuidTableDb {};

TEST_P(GuidServerDb, TwoRelaysSendEachRowOnceAndEachKeyInOrder) {
  create();
  start(options());
  const auto second_database = connect();
  const auto second = make_consumer(
      {{harness.io(), *clock, harness.captured, harness.rng(), harness}, *second_database},
      read(options()));
  ASSERT_TRUE(harness.run(second->open()).ok());
  bool second_over = false;
  harness.spawn(pump(second.get(), &second_over));
  EXPECT_TRUE(
      becomes("SELECT count(DISTINCT owner) FROM drom_lease WHERE bucket >= 0 AND owner <> ''", 2));
  std::string rows;
  for (int i = 0; i < 400; ++i)
    rows += (i > 0 ? ", " : "") +
            values(std::to_string(i), i / 20, i % 2 == 0 ? "" : "k" + std::to_string(i % 20));
  run("INSERT INTO events VALUES " + rows);
  EXPECT_TRUE(wait_for(400) && all_marked());
  EXPECT_EQ(bodies.size(), 400U);
  EXPECT_EQ(std::set(bodies.begin(), bodies.end()).size(), 400U);
  std::map<std::string, int> last;
  for (size_t i = 0; i < seen.size(); ++i)
    if (!seen[i].key.empty())
      EXPECT_LT(std::exchange(last[seen[i].key], std::stoi(bodies[i])), std::stoi(bodies[i]));
  stopping = true;
  second->stop();
  EXPECT_TRUE(until([&] { return second_over; }));
  harness.run(second->close());
}

INSTANTIATE_TEST_SUITE_P(Dialects, GuidTableDb, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);
INSTANTIATE_TEST_SUITE_P(Dialects, GuidServerDb, ::testing::ValuesIn(testing::server_dialects()),
                         testing::dialect_name);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(GuidServerDb);

}  // namespace
}  // namespace drom::outbox
