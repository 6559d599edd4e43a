// sql: on real databases, through the registry and validated options.
#include <fstream>

#include "generated/plugins.hpp"
#include "machines/due_work.hpp"
#include "spi/capabilities.hpp"
#include "sql/row_spool.hpp"
#include "support/endpoints.hpp"
#include "support/sql_fixture.hpp"

namespace drom {
namespace {

using testing::Options;

class SqlComponent : public testing::SqlTest {
 protected:
  void SetUp() override {
    SqlTest::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    register_sql_connector(harness.registry());
    harness.registry().bind<sql::Database>("db", database);
    run("CREATE TABLE items (id INTEGER PRIMARY KEY, name TEXT, seen INTEGER DEFAULT 0)");
    run("INSERT INTO items (id, name) VALUES (1, 'one'), (2, 'two'), (3, NULL)");
  }
  void TearDown() override {
    producer.reset();
    consumer.reset();
    endpoint.reset();
    harness.registry().bind<sql::Database>("db", nullptr);
    SqlTest::TearDown();
  }
  Exchange send(const std::string& query, Options options, Exchange exchange = {}) {
    options.emplace_back("query", query);
    endpoint = testing::make_endpoint(harness, "sql", options);
    producer = std::move(endpoint->make_producer().value());
    testing::send(harness, *producer, exchange);
    return exchange;
  }
  static Exchange with_body(Value body) {
    Exchange exchange;
    exchange.message.body = std::move(body);
    return exchange;
  }
  Consumer& open(const std::string& query, Options options) {
    options.emplace_back("query", query);
    options.emplace_back("initialDelay", "0");
    endpoint = testing::make_endpoint(harness, "sql", options);
    consumer = std::move(endpoint->make_consumer().value());
    EXPECT_TRUE(harness.run(consumer->open()).ok());
    return *consumer;
  }
  Exchange poll_one() {
    Result<Batch> batch = harness.run(consumer->poll(1));
    EXPECT_TRUE(batch.ok()) << (batch.ok() ? "" : batch.error().message());
    if (!batch.ok() || batch->size() != 1) {
      ADD_FAILURE() << "one exchange expected";
      return {};
    }
    return std::move(batch->front());
  }
  Result<void> settle(Exchange exchange, Outcome outcome) {
    Receipt receipt;
    receipt.exchange = std::move(exchange);
    receipt.outcome = outcome;
    std::vector<Receipt> receipts;
    receipts.push_back(std::move(receipt));
    return harness.run(consumer->settle(std::move(receipts)));
  }
  // 12 MB in the ids 4 to 43, of which the last ones are spooled.
  void add_large_items() {
    if (mysql()) run("ALTER TABLE items MODIFY name LONGTEXT");
    for (int64_t id = 4; id <= 43; ++id)
      run("INSERT INTO items (id, name) VALUES ($1, $2)", {id, large_name(id)});
  }
  static std::string large_name(int64_t id) {
    return std::to_string(id) + std::string(300'000, 'x');
  }
  std::unique_ptr<Endpoint> endpoint;
  std::unique_ptr<Producer> producer;
  std::unique_ptr<Consumer> consumer;
};

TEST_P(SqlComponent, SelectListGivesObjectsAndTheirCount) {
  const Exchange out = send("select id, name from items order by id", {});
  ASSERT_FALSE(out.failed()) << out.error->message();
  const List* list = out.message.body.as_list();
  ASSERT_TRUE(list);
  ASSERT_EQ(list->size(), 3u);
  EXPECT_EQ(*(*list)[0].as_object()->find("name"), Value("one"));
  EXPECT_TRUE((*list)[2].as_object()->find("name")->is_null());
  EXPECT_EQ(*out.message.headers.find("CamelSqlRowCount"), Value(3));
}

TEST_P(SqlComponent, SelectOneGivesTheObjectTheValueOrNull) {
  Exchange in;
  in.message.headers.set("id", 2);
  Exchange out = send("select id, name from items where id = :#id", {{"outputType", "SelectOne"}},
                      std::move(in));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(*out.message.body.as_object()->find("name"), Value("two"));
  out = send("select count(*) from items", {{"outputType", "SelectOne"}, {"outputHeader", "n"}},
             with_body("kept"));
  EXPECT_EQ(*out.message.headers.find("n"), Value(3));
  EXPECT_EQ(out.message.body, Value("kept"));
  out = send("select name from items where id = 99", {{"outputType", "SelectOne"}}, with_body("x"));
  EXPECT_TRUE(out.message.body.is_null());
  EXPECT_EQ(*out.message.headers.find("CamelSqlRowCount"), Value(0));
  out = send("select name from items", {{"outputType", "SelectOne"}});
  ASSERT_TRUE(out.failed());
  EXPECT_EQ(out.error->kind, ErrorKind::data);
}

TEST_P(SqlComponent, FailsForARowThatIsNotThereWhereItIsAskedTo) {
  const Options needed = {{"failIfNoRow", "true"}};
  for (const char* found : {"select name from items where id = 3", "select id from items",
                            "update items set name = name where id = 1"})
    EXPECT_TRUE(send(found, needed).running()) << found;
  for (const char* missing :
       {"select name from items where id = 99", "update items set name = 'x' where id = 99",
        "delete from items where id = 99"}) {
    const Exchange out = send(missing, needed, with_body("kept"));
    ASSERT_TRUE(out.failed()) << missing;
    EXPECT_EQ(out.error->type, "not_found");
    EXPECT_EQ(out.message.body, Value("kept"));
  }
}

TEST_P(SqlComponent, AnUpdateKeepsTheBodyAndCounts) {
  Object body;
  body.set("name", "new");
  const Exchange out = send("update items set name = :#name where id < 3", {}, with_body(body));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(*out.message.headers.find("CamelSqlUpdateCount"), Value(2));
  EXPECT_TRUE(out.message.body.is_object());
  EXPECT_EQ(number("select count(*) from items where name = 'new'"), 2);
}

TEST_P(SqlComponent, AHostileValueStaysAValue) {
  const Exchange out = send("update items set name = :#${body} where id = 1", {},
                            with_body("x'; delete from items; --"));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(number("select count(*) from items"), 3);
}

TEST_P(SqlComponent, NoHeaderReplacesTheStatement) {
  Exchange in;
  in.message.headers.set("CamelSqlQuery", "delete from items");
  const Exchange out =
      send("select count(*) from items", {{"outputType", "SelectOne"}}, std::move(in));
  EXPECT_EQ(out.message.body, Value(3));
}

TEST_P(SqlComponent, InTakesAList) {
  Exchange in;
  in.message.headers.set("ids", List{1, 3, 77});
  const Exchange out =
      send("select id from items where id in (:#in:ids) order by id", {}, std::move(in));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(out.message.body.as_list()->size(), 2u);
}

TEST_P(SqlComponent, AListMayBeLong) {
  List numbers;
  List texts;
  for (int i = 2; i < 20'000; ++i) {
    numbers.emplace_back(i);
    texts.emplace_back(std::to_string(i));
  }
  for (const List& ids : {numbers, texts}) {
    Exchange in;
    in.message.headers.set("ids", ids);
    const Exchange out = send(
        "select (select count(*) from items where id in (:#in:ids)) as found, "
        "(select count(*) from items where id not in (:#ids)) as others",
        {{"outputType", "SelectOne"}}, std::move(in));
    ASSERT_FALSE(out.failed()) << out.error->message();
    EXPECT_EQ(*out.message.body.as_object()->find("found"), Value(2));
    EXPECT_EQ(*out.message.body.as_object()->find("others"), Value(1));
  }
}

TEST_P(SqlComponent, NoRowIsInAnEmptyList) {
  const auto count = [&](const std::string& condition) {
    Exchange in;
    in.message.headers.set("ids", List());
    const Exchange out = send("select count(*) from items where " + condition,
                              {{"outputType", "SelectOne"}}, std::move(in));
    EXPECT_FALSE(out.failed()) << condition << ": " << out.error->message();
    return out.message.body;
  };
  EXPECT_EQ(count("id in (:#in:ids)"), Value(0));
  EXPECT_EQ(count("id not in (:#in:ids)"), Value(3));
  EXPECT_EQ(count("name not in (:#ids)"), Value(3));
  EXPECT_EQ(count("not (id in (:#ids))"), Value(3));
}

TEST_P(SqlComponent, OfTwoColumnsWithOneNameTheFirstCounts) {
  const Exchange out =
      send("select a.*, b.* from items a join items b on b.id = a.id + 1 where a.id = 1",
           {{"outputType", "SelectOne"}});
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(*out.message.body.as_object()->find("id"), Value(1));
  EXPECT_EQ(*out.message.body.as_object()->find("name"), Value("one"));
}

TEST_P(SqlComponent, ADecimalIsComparedAsANumber) {
  Object body;
  body.set("limit", Decimal{"2.50"});
  const auto count = [&](const std::string& condition) {
    const Exchange out = send("select count(*) from items " + condition,
                              {{"outputType", "SelectOne"}}, with_body(body));
    EXPECT_FALSE(out.failed()) << condition << ": " << out.error->message();
    return out.message.body;
  };
  EXPECT_EQ(count("where id > :#limit"), Value(1));
  EXPECT_EQ(count("where id * 1.0 < :#limit"), Value(2));
  EXPECT_EQ(count("having sum(id) > :#limit"), Value(3));
}

TEST_P(SqlComponent, ANumberInATextIsComparedAsANumber) {
  Object body;
  body.set("limit", "2.5");
  const auto count = [&](const std::string& condition) {
    const Exchange out = send("select count(*) as n, sum(id) as total from items " + condition,
                              {{"outputType", "SelectOne"}}, with_body(body));
    EXPECT_FALSE(out.failed()) << condition << ": " << out.error->message();
    const Object* const row = out.message.body.as_object();
    return row ? *row->find("n") : Value();
  };
  EXPECT_EQ(count("where id * 1.0 < :#limit"), Value(2));
  EXPECT_EQ(count("where id + 0.0 between :#limit and :#limit"), Value(0));
  EXPECT_EQ(count("where abs(id * 1.0) > :#limit"), Value(1));
  EXPECT_EQ(count("having sum(id * 1.0) > :#limit"), Value(3));
  EXPECT_EQ(count("where exists (select 1 from (select sum(3.0) n, 0 z) s where n > :#limit)"),
            Value(3));
  EXPECT_EQ(count("having :#limit > sum(id * 1.0)"), Value());
}

TEST_P(SqlComponent, MomentsOfARouteAndTimesOfTheDatabaseMeet) {
  run(std::string("CREATE TABLE jobs (id INTEGER, due ") + (sqlite() ? "TEXT" : "TIMESTAMP NULL") +
      " DEFAULT CURRENT_TIMESTAMP)");
  run("INSERT INTO jobs (id) VALUES (1)");
  const auto with_time = [](milliseconds from_now) {
    Object body;
    body.set("at", std::chrono::floor<microseconds>(std::chrono::system_clock::now()) + from_now);
    return with_body(body);
  };
  using std::chrono::seconds;
  const auto insert = [&](int id, milliseconds from_now) {
    const Exchange out =
        send("insert into jobs (id, due) values (" + std::to_string(id) + ", :#at)", {},
             with_time(from_now));
    EXPECT_FALSE(out.failed()) << out.error->message();
  };
  insert(2, seconds(-60));
  insert(3, seconds(60));
  const auto count = [&](const std::string& condition, milliseconds from_now) {
    const Exchange out = send("select count(*) from jobs where " + condition,
                              {{"outputType", "SelectOne"}}, with_time(from_now));
    EXPECT_FALSE(out.failed()) << condition << ": " << out.error->message();
    return out.message.body;
  };
  EXPECT_EQ(count("due <= :#at", seconds(10)), Value(2));
  EXPECT_EQ(count(":#at < due", seconds(-10)), Value(2));
  EXPECT_EQ(count("due between :#at and :#at", seconds(0)), Value(0));
  EXPECT_EQ(number("select count(*) from jobs where due <= CURRENT_TIMESTAMP"), 2)
      << "without a parameter";
}

TEST_P(SqlComponent, RowsSayThatAnArrayHasBecomeAText) {
  EXPECT_FALSE(run("SELECT '{1}'").has_array_text);
  if (database->dialect() != sql::Dialect::postgres) return;
  EXPECT_TRUE(run("SELECT ARRAY[1], 2").has_array_text);
  EXPECT_FALSE(run("SELECT ARRAY[1]::text, to_json(ARRAY[1])").has_array_text);
}

TEST_P(SqlComponent, SqliteHoldsTimesInManyForms) {
  if (!sqlite()) GTEST_SKIP() << "the others have types for times";
  run("CREATE TABLE jobs (id INTEGER, due)");
  run("INSERT INTO jobs VALUES (1, date('now') || 'T00:00:00Z'), (2, date('now') || 'T23:59:59Z'), "
      "(3, strftime('%s', 'now') - 60), (4, strftime('%s', 'now') + 60), "
      "(5, (strftime('%s', 'now') - 60) * 1000), (6, (strftime('%s', 'now') + 60) * 1000), "
      "(7, date('now')), (8, date('now') || ' 23:59:59'), (9, NULL), (10, 'soon')");
  Object body;
  body.set("now", std::chrono::floor<microseconds>(std::chrono::system_clock::now()));
  const Exchange out = send("delete from jobs where due < :#now", {}, with_body(body));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(run("SELECT group_concat(id) FROM jobs").rows.at(0), List{"2,4,6,8,9,10"});
}

TEST_P(SqlComponent, ABatchIsAllOrNothing) {
  const std::string insert = "insert into items (id, name) values (#, #)";
  List good{List{10, "a"}, List{11, "b"}};
  Exchange out = send(insert, {{"batch", "true"}}, with_body(good));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(*out.message.headers.find("CamelSqlUpdateCount"), Value(2));
  List bad{List{12, "a"}, List{10, "twice"}};
  out = send(insert, {{"batch", "true"}}, with_body(bad));
  ASSERT_TRUE(out.failed());
  EXPECT_EQ(out.error->kind, ErrorKind::rejected);
  EXPECT_EQ(number("select count(*) from items where id = 12"), 0);
}

TEST_P(SqlComponent, StatementsJoinTheUnitOfWork) {
  UnitOfWork unit;
  Exchange in;
  in.unit = &unit;
  const Exchange out = send("delete from items", {}, std::move(in));
  ASSERT_FALSE(out.failed()) << out.error->message();
  harness.run(unit.rollback());
  EXPECT_EQ(number("select count(*) from items"), 3);
}

TEST_P(SqlComponent, AFailedStatementMarksTheUnitForRollback) {
  UnitOfWork unit;
  Exchange in;
  in.unit = &unit;
  const Exchange out = send("insert into items (id) values (1)", {}, std::move(in));
  ASSERT_TRUE(out.failed());
  EXPECT_TRUE(unit.rollback_only());
  harness.run(unit.rollback());
}

TEST_P(SqlComponent, EachRowIsAMessageAndOnConsumeSeesItsFields) {
  open("select * from items where seen = 0 order by id",
       {{"onConsume", "update items set seen = 1 where id = :#id"},
        {"onConsumeFailed", "update items set seen = 2 where id = :#id"},
        {"onConsumeBatchComplete", "update items set seen = seen + 10"},
        {"expectedUpdateCount", "1"},
        {"delay", "5"}});
  Exchange first = poll_one();
  EXPECT_EQ(*first.message.body.as_object()->find("name"), Value("one"));
  EXPECT_EQ(*first.properties.find("CamelBatchSize"), Value(3));
  first.message.body = "changed by the route";
  EXPECT_TRUE(settle(std::move(first), Outcome::done).ok());
  EXPECT_EQ(number("select seen from items where id = 1"), 1);
  EXPECT_TRUE(settle(poll_one(), Outcome::failed).ok());
  EXPECT_EQ(number("select seen from items where id = 2"), 2);
  Exchange last = poll_one();
  EXPECT_EQ(*last.properties.find("CamelBatchComplete"), Value(true));
  EXPECT_TRUE(settle(std::move(last), Outcome::released).ok());
  EXPECT_EQ(number("select seen from items where id = 3"), 10) << "only onConsumeBatchComplete ran";
  EXPECT_EQ(number("select seen from items where id = 1"), 11);
}

TEST_P(SqlComponent, ALargePollIsOneBatchWithAllItsRows) {
  add_large_items();
  open("select id, name from items where id > 3 order by id",
       {{"onConsume", "delete from items where id = :#id"}, {"delay", "5"}});
  for (int64_t id = 4; id <= 43; ++id) {
    Exchange one = poll_one();
    ASSERT_TRUE(*one.message.body.as_object()->find("NAME") == Value(large_name(id))) << id;
    EXPECT_EQ(*one.properties.find("CamelBatchSize"), Value(40));
    EXPECT_EQ(*one.properties.find("CamelBatchComplete"), Value(id == 43));
    EXPECT_TRUE(settle(std::move(one), id == 42 ? Outcome::released : Outcome::done).ok());
  }
  EXPECT_EQ(*poll_one().message.body.as_object()->find("id"), Value(42));
}

TEST_P(SqlComponent, AnErrorAfterSpooledRowsFailsThePollAndNotTheSession) {
  add_large_items();
  const std::string fails =
      sqlite() ? "abs(-9223372036854775807 - id / 43)" : "9223372036854775765 + id";
  sql::Command command{"select name, " + fails + " as n from items where id >= $1 order by id",
                       {0}};
  command.spools = true;
  const Result<sql::Rows> failed = harness.run(database->run(command));
  ASSERT_FALSE(failed.ok());
  EXPECT_NE(failed.error().kind, ErrorKind::not_connected) << failed.error().message();
  EXPECT_FALSE(failed.error().type.empty());
  run("delete from items where id = 43");
  const Result<sql::Rows> again = harness.run(database->run(command));
  ASSERT_TRUE(again.ok()) << again.error().message();
  EXPECT_TRUE(again->spooled);
  EXPECT_EQ(sql::row_count(*again), 42U);
}

TEST_P(SqlComponent, APollCanCallAProcedure) {
  if (!mysql()) GTEST_SKIP() << "only there, further results follow the rows";
  run("CREATE PROCEDURE due() BEGIN SELECT id FROM items WHERE seen = 0; SELECT 'more'; END");
  open("call due()", {{"onConsume", "update items set seen = 1 where id = :#id"}, {"delay", "5"}});
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(settle(poll_one(), Outcome::done).ok());
  run("update items set seen = 0 where id = 2");
  EXPECT_EQ(*poll_one().message.body.as_object()->find("id"), Value(2));
}

TEST_P(SqlComponent, AMarkThatLeavesItsRowsIsAStallOnlyIfTheyHideOthers) {
  const auto stalls = [this](const std::string& query, const char* limit, const char* mark,
                             int rows) {
    open(query, {{"onConsume", mark}, {"maxMessagesPerPoll", limit}, {"delay", "1"}});
    for (int i = 0; i < 3 * rows; ++i) EXPECT_TRUE(settle(poll_one(), Outcome::done).ok());
    return dynamic_cast<KnowsDueWork&>(*consumer).due_work().unmoved_since != kNotWaiting;
  };
  const std::string due = "select id from items where seen = 0 order by id";
  const char* const other_column = "update items set name = 'x' where id = :#id";
  EXPECT_TRUE(stalls(due, "2", other_column, 2));
  EXPECT_FALSE(stalls(due, "3", other_column, 3));
  const std::string two =
      due + (sqlserver() ? " offset 0 rows fetch next 2 rows only" : " limit 2");
  EXPECT_FALSE(stalls(two, "0", other_column, 2));
  EXPECT_FALSE(stalls(due, "1", "update items set seen = 1 where id = :#id", 1));
}

TEST_P(SqlComponent, AFailedOnConsumeMayEndTheBatch) {
  open("select * from items order by id",
       {{"onConsume", "update items set seen = 1 where id = :#id and id > 1"},
        {"expectedUpdateCount", "1"},
        {"breakBatchOnConsumeFail", "true"},
        {"delay", "5"}});
  const Result<void> settled = settle(poll_one(), Outcome::done);
  ASSERT_FALSE(settled.ok());
  EXPECT_NE(settled.error().what.find("expected 1"), std::string::npos);
  EXPECT_EQ(*poll_one().message.body.as_object()->find("id"), Value(1)) << "a new poll begins";
}

TEST_P(SqlComponent, AllRowsCanBeOneMessageAndPollsAreLimited) {
  open("select id from items order by id", {{"useIterator", "false"}, {"maxMessagesPerPoll", "2"}});
  EXPECT_EQ(poll_one().message.body.as_list()->size(), 2u);
  open("select id from items where id > 100",
       {{"useIterator", "false"}, {"routeEmptyResultSet", "true"}});
  EXPECT_TRUE(poll_one().message.body.as_list()->empty());
}

TEST_P(SqlComponent, APollThatFindsNothingSaysSoAndStopEndsTheNextOne) {
  open("select id from items where id > 100", {{"repeatCount", "1"}});
  const Result<Batch> nothing = harness.run(consumer->poll(1));
  ASSERT_TRUE(nothing.ok());
  EXPECT_TRUE(nothing->empty());
  bool done = false;
  harness.spawn([](Consumer& c, bool& flag) -> async<> {
    Result<Batch> batch = co_await c.poll(1);
    flag = batch.ok() && batch->empty();
  }(*consumer, done));
  let_pass(milliseconds(50));
  EXPECT_FALSE(done);
  consumer->stop();
  EXPECT_TRUE(until([&] { return done; }));
}

TEST_P(SqlComponent, WrongOptionsAreConfigErrors) {
  for (const Options& options :
       {Options{{"query", "select $1"}}, Options{{"query", "file:/nowhere.sql"}},
        Options{{"query", "select 1"}, {"onConsume", "select :#${"}},
        Options{{"query", "select 1"}, {"dataSource", "#other"}},
        Options{{"query", "select 1"}, {"batch", "true"}, {"failIfNoRow", "true"}}}) {
    const Result<std::unique_ptr<Endpoint>> made = testing::try_endpoint(harness, "sql", options);
    ASSERT_FALSE(made.ok());
    EXPECT_EQ(made.error().kind, ErrorKind::config);
  }
}

TEST_P(SqlComponent, TheStatementMayStandInAFile) {
  const std::string path = (folder / "query.sql").string();
  std::ofstream(path) << "-- how many?\nselect count(*) from items\nwhere id > :#${body}\n";
  const Exchange out = send("file:" + path, {{"outputType", "SelectOne"}}, with_body(1));
  ASSERT_FALSE(out.failed()) << out.error->message();
  EXPECT_EQ(out.message.body, Value(2));
  std::ofstream(path) << "\xEF\xBB\xBFselect count(*)\r\nfrom items\r\n";  // as Windows saves it
  EXPECT_EQ(send("file:" + path, {{"outputType", "SelectOne"}}).message.body, Value(3));
}

INSTANTIATE_TEST_SUITE_P(Dialects, SqlComponent, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom
