// Tables of other programs as stored work.
#include "base/hex.hpp"
#include "outbox/operate/stores_fixture.hpp"
#include "outbox/table/row_ids.hpp"

namespace drom::outbox {
namespace {

class ForeignStores : public StoresFixture {
 protected:
  void create_mapped(const std::string& id, const std::string& payload) {
    const std::string time = postgres() ? "timestamptz" : like_mysql() ? "datetime(3)" : "TEXT";
    run("CREATE TABLE messages (id " + id + " PRIMARY KEY, owner varchar(20), body " + payload +
        ", made " + time + ", sent " + time + ", traceparent varchar(60))");
    options_ = {{"format", "mapped"},   {"table", "messages"},     {"idColumn", "id"},
                {"keyColumn", "owner"}, {"payloadColumn", "body"}, {"createdColumn", "made"},
                {"sentColumn", "sent"}};
    prepare();
  }
  void create_with_guids(const std::string& payload = "text") {
    create_mapped(sqlserver()    ? "uniqueidentifier"
                  : postgres()   ? "uuid"
                  : like_mysql() ? "char(36)"
                                 : "TEXT",
                  payload);
  }
  void prepare() {
    shape_ =
        *harness.run(prepare_shape(*database, shape_of(read(options_)), SentPolicy::remove, true));
    declare(options_);
  }
  void add_trouble(Phase phase, const std::string& key) {
    if (phase == Phase::due || phase == Phase::done) return;
    run("INSERT INTO drom_trouble (resource, row_id, key, status, next_attempt_at) SELECT '" +
        shape_.table + "', " + id_sql(syntax(), shape_, "t") + ", '" + key + "', '" +
        status(phase) + "', " + next_attempt(phase) + " FROM " + shape_.sql_table + " AS t WHERE " +
        shape_.key.name + " = '" + key + "'");
  }
  void add_message(Phase phase, const std::string& key, const std::string& body = "{}") {
    const std::string id =
        shape_.by_name() ? "'" + harness.rng().uuid() + "'" : std::to_string(added_ + 1);
    run("INSERT INTO messages (id, owner, body, made, sent) VALUES (" + id + ", '" + key + "', " +
        (sqlserver() && shape_.payload.kind == ColumnKind::bytes ? "0x" + to_hex(body)
                                                                 : "'" + body + "'") +
        ", " + syntax().after_ms(std::to_string(++added_ * 1000)) + ", " +
        (phase == Phase::done ? syntax().now() : "NULL") + ")");
    add_trouble(phase, key);
  }
  void conforms() {
    testing::check_stored_work({harness,
                                store(),
                                {kAll.begin() + 1, kAll.end()},
                                [&](Phase phase, const std::string& key, const std::string& body) {
                                  add_message(phase, key, body);
                                },
                                true,
                                sqlite() || !shape_.by_name()});
  }

  OptionList options_;
  TableShape shape_;
  int added_ = 0;
};

TEST_P(ForeignStores, ATableWithACounterConforms) {
  create_mapped("bigint", postgres() ? "bytea" : "blob");
  conforms();
}

TEST_P(ForeignStores, ATableOfGuidsConforms) {
  create_with_guids(postgres() ? "jsonb" : "text");
  conforms();
}

TEST_P(ForeignStores, AGuidNamesItsEventInAnySpelling) {
  create_with_guids();
  add_message(Phase::parked, "a");
  add_message(Phase::due, "a");
  run("UPDATE messages SET traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'");
  testing::WorkClient orders = client();
  const std::vector<work::Item> items = orders.all({});
  ASSERT_EQ(items.size(), 2U);
  EXPECT_EQ(items[1].wait.item, items[0].id);
  EXPECT_EQ(items[1].trace_id, "4bf92f3577b34da6a3ce929d0e0e4736");
  std::string upper = items[0].id;
  for (char& c : upper) c = static_cast<char>(std::toupper(c));
  for (const std::string& text : {upper, orders.show(upper).more.find("row id")->to_text()})
    EXPECT_EQ(orders.all({.text = text}).at(0).id, items[0].id);
  EXPECT_EQ(orders.act({"unpark", {upper, "no guid"}, "ann"}).count, 1);
}

TEST_P(ForeignStores, AReplayClearsTheMark) {
  create_with_guids();
  add_message(Phase::done, "a", "one");
  add_message(Phase::done, "a", "two");
  add_message(Phase::done, "b", "other");
  start(options_);
  work::Order order{"replay", {}, "ann"};
  for (const work::Item& item : client().all({.key = "a", .phase = Phase::done}))
    order.ids.push_back(item.id);
  EXPECT_EQ(client().act(order).count, 2);
  ASSERT_TRUE(becomes("SELECT count(sent) FROM messages", 3));
  EXPECT_EQ(bodies, (BodyList{"one", "two"}));
}

TEST_P(ForeignStores, OnlyTheSentValueOfAStatusIsReplayed) {
  if (babelfish()) GTEST_SKIP() << "Babelfish cannot write bytes in hexadecimal";
  run("CREATE TABLE messages (id " +
      std::string(postgres()     ? "uuid"
                  : like_mysql() ? "binary(16)"
                                 : "BLOB") +
      " PRIMARY KEY, body text, state varchar(10))");
  options_ = {{"format", "mapped"},      {"table", "messages"},     {"idColumn", "id"},
              {"payloadColumn", "body"}, {"statusColumn", "state"}, {"dueValues", "NEW"},
              {"sentValue", "SENT"}};
  prepare();
  const std::string sent(32, 'a'), other(32, 'b'), hex = postgres() ? "'" : "X'";
  run("INSERT INTO messages VALUES (" + hex + sent + "', 'one', 'SENT'), (" + hex + other +
      "', 'two', 'dead')");
  testing::WorkClient orders = client();
  EXPECT_EQ(orders.count(Phase::dead), 0);
  const work::Changed changed =
      orders.act({"replay", {"aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa", other}, "ann"});
  EXPECT_EQ(changed.refused,
            std::vector<std::string>{"event " + other + " is dead and was not sent"});
  EXPECT_EQ(orders.all({}).size(), 1U);
  EXPECT_EQ(number("SELECT count(*) FROM messages WHERE state = 'NEW' AND body = 'one'"), 1);
}

TEST_P(ForeignStores, AnEditThatAColumnWouldChangeIsRefused) {
  create_mapped("bigint", postgres() || sqlserver() ? "varchar(5)"
                          : like_mysql()            ? "char(5)"
                                                    : "NUMERIC");
  add_message(Phase::dead, "a");
  testing::WorkClient orders = client();
  work::StoredMessage with_header{"{}"};
  with_header.headers.append("tenant", "7");
  for (const work::StoredMessage& edit :
       {work::StoredMessage{"1.10  "}, work::StoredMessage{"\xff"}, with_header})
    EXPECT_EQ(orders.refusal({"edit", {"1"}, "ann", "", edit}).kind, ErrorKind::data);
  const work::Detail detail = orders.show("1");
  EXPECT_EQ(detail.item.phase, Phase::dead);
  EXPECT_EQ(detail.messages.at(0).body, "{}");
  EXPECT_TRUE(detail.originals.empty());
}

TEST_P(ForeignStores, AnEventOfDebeziumIsMendedButNotReplayed) {
  create_debezium();
  options_ = {{"format", "debezium"}, {"ordering", "none"}};
  prepare();
  run("INSERT INTO outbox_orders (aggregatetype, aggregateid, type, payload) VALUES ('order', 'a', 'made', '{}')");
  add_trouble(Phase::dead, "a");
  testing::WorkClient orders = client();
  const std::string id = orders.item("a").id;
  EXPECT_EQ(orders.refusal({"replay", {id}, "ann"}).kind, ErrorKind::data);
  if (!sqlite() && !sqlserver()) {
    EXPECT_EQ(orders.refusal({"edit", {id}, "ann", "", work::StoredMessage{"{"}}).kind,
              ErrorKind::data);
  }
  const work::Changed changed =
      orders.act({"edit", {id}, "ann", "", work::StoredMessage{R"({"n":1.10})"}});
  EXPECT_EQ(changed.warning.contains("jsonb"), postgres());
  start(options_);
  ASSERT_TRUE(wait_for(1));
  // MySQL's json type drops the zero; MariaDB's is text.
  const bool warned = mysql() && changed.warning.contains("json");
  EXPECT_NE(bodies[0].find(warned ? "1.1}" : "1.10"), std::string::npos) << bodies[0];
}

INSTANTIATE_TEST_SUITE_P(Dialects, ForeignStores, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::outbox
