// Our own tables as stored work.
#include "drom/base/json.hpp"
#include "outbox/operate/stores_fixture.hpp"
#include "outbox/table/log_sql.hpp"
#include "spi/kept_form.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::outbox {
namespace {

using ::testing::IsSubstring;

class OutboxStores : public StoresFixture {
 protected:
  void SetUp() override {
    StoresFixture::SetUp();
    if (!IsSkipped() && !HasFatalFailure()) create();
  }
  void discover() { add_stores_of(harness, *database, *clock); }
  void conforms(const std::string& name, const std::string& table) {
    testing::check_stored_work({harness, store(name), kAll,
                                [&](Phase phase, const std::string& key, const std::string& body) {
                                  add(phase, key, body, table);
                                }});
  }
  static Object object(const char* json) { return *parse_json(json)->as_object(); }
};

TEST_P(OutboxStores, AnOutboxConforms) {
  declare({});
  conforms("orders", "outbox_orders");
}

TEST_P(OutboxStores, ASubscriberConforms) {
  if (!sqlite()) return;  // its statements are those of an outbox
  subscribe("mail");
  discover();
  conforms("orders.mail", "outbox_orders__mail");
}

TEST_P(OutboxStores, ADatabaseNamesItsOutboxesAndNothingIsCreated) {
  subscribe("mail");
  create("events");
  script(companion_ddl(GetParam()));
  run("INSERT INTO drom_lease VALUES ('events', 0, '', 0, " + syntax().now() + ")");
  run("INSERT INTO drom_trouble (resource, row_id, status) VALUES ('theirs', 1, 'dead')");
  run("CREATE TABLE outbox_notes (id bigint)");
  add_store(harness, *database, *clock, {"unborn", own_shape("outbox_unborn")});
  discover();
  const auto tables = [&] { return *harness.run(sql::table_suffixes(*database, "")); };
  add(Phase::dead, "a");
  const std::vector<std::string> before = tables();
  std::string names;
  for (const auto& one : found().stores) {
    names += one->info().kind + ":" + one->info().name + " ";
    testing::WorkClient(harness, *one).counts();
  }
  EXPECT_EQ(names, "outbox:events outbox:orders subscriber:orders.mail ");
  ASSERT_EQ(found().problems.size(), 1U);
  EXPECT_PRED_FORMAT2(IsSubstring, "failed events of theirs", found().problems[0]);
  client().show("1");
  EXPECT_EQ(tables(), before);
}

TEST_P(OutboxStores, AnEventSaysWhatItWaitsFor) {
  declare({});
  add(Phase::retrying, "a");
  add(Phase::due, "a");
  add(Phase::scheduled, "b");
  add(Phase::due, "c");
  run("UPDATE outbox_orders SET headers = $1 WHERE id = 4",
      {R"({"note": "00-11111111111111111111111111111111-1111111111111111-01", "traceparent": "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"})"});
  testing::WorkClient orders = client();
  EXPECT_EQ(orders.counts().trouble, "no relay holds a lease");
  EXPECT_TRUE(orders.counts().oldest);
  const std::vector<work::Item> items = orders.all({});
  ASSERT_EQ(items.size(), 4U);
  EXPECT_EQ(items[1].wait.text, "an earlier event of its key");
  EXPECT_EQ(items[1].wait.item, "1");
  EXPECT_GT(items[2].wait.until, clock->wall());
  EXPECT_EQ(items[3].wait.text, "a relay, but none is running");
  EXPECT_EQ(items[3].trace_id, "4bf92f3577b34da6a3ce929d0e0e4736");

  start({});
  ASSERT_TRUE(wait_for(1));
  EXPECT_EQ(orders.counts().trouble, "");
  const work::Wait wait = orders.show("1").item.wait;
  EXPECT_EQ(wait.text, "its next attempt");
  EXPECT_GT(wait.until, clock->wall());
  EXPECT_EQ(wait.target, "relay");
}

TEST_P(OutboxStores, WithATotalOrderAnyEarlierEventBlocks) {
  declare({{"ordering", "total"}});
  add(Phase::due, "a");
  add(Phase::parked, "b");
  add(Phase::due, "c");
  EXPECT_EQ(client().item("a").wait.item, "");
  EXPECT_EQ(client().item("c").wait.item, "2");
}

TEST_P(OutboxStores, ARunningRelaySendsAnEditOnceAndAReplayInOrder) {
  declare({});
  add(Phase::dead, "a", "wrong");
  add(Phase::done, "a", "second");
  add(Phase::done, "a", "expired");
  run("UPDATE outbox_orders SET expires_at = " + syntax().after_ms("-5000") + " WHERE id = 3");
  run("UPDATE outbox_orders SET created_at = " + syntax().after_ms("-4000000000") +
      " WHERE id = 2");
  start({{"sentRetention", "0"}});
  testing::WorkClient orders = client();
  const std::string event = orders.show("1").item.event_id;
  EXPECT_EQ(orders
                .act({"edit",
                      {"1"},
                      "ann",
                      "",
                      work::StoredMessage{"first", object(R"({"tenant": "7"})")}})
                .count,
            1);
  ASSERT_TRUE(until([&] { return orders.count(Phase::done) == 3; }));
  EXPECT_EQ(seen.at(0).message.headers.text("tenant"), "7");

  const work::Changed replayed = orders.act({"replay", {"2", "1", "3", "4", "2"}, "ann"});
  EXPECT_EQ(replayed.count, 2);
  EXPECT_EQ(replayed.refused,
            (std::vector<std::string>{
                "the time to live of event 3 has ended",
                "there is no event 4: sent events are deleted after 1d (sentRetention)"}));
  EXPECT_PRED_FORMAT2(IsSubstring, "drops it as a duplicate", replayed.warning);
  ASSERT_TRUE(until([&] { return orders.count(Phase::done) == 3; }));
  EXPECT_EQ(bodies, (BodyList{"first", "first", "second"}));
  EXPECT_EQ(seen.at(1).message.headers.text("eventId"), event);
}

TEST_P(OutboxStores, AReplayGoesToOneSubscriberWithoutWhatItDiscarded) {
  subscribe("billing");
  subscribe("mail");
  discover();
  for (const char* body : {"one", "two", "three"}) add(Phase::done, "a", body);
  run("INSERT INTO outbox_orders__mail (event_id, payload, status) SELECT event_id, payload, 'dead' FROM outbox_orders WHERE id < 3 ORDER BY id");
  testing::WorkClient orders = client(), mail = client("orders.mail");
  EXPECT_EQ(orders.show("1").item.state, "copied");
  EXPECT_EQ(orders.show("1").more.find("subscribers")->to_text(), "billing, mail");
  EXPECT_EQ(mail.act({"edit", {"1"}, "ann", "", work::StoredMessage{"mended"}}).count, 1);
  EXPECT_EQ(mail.act({"discard", {"1", "2"}, "ann"}).count, 2);
  for (const char* target : {"", "mial"})
    EXPECT_EQ(orders.refusal({"replay", {"1"}, "ann", "", {}, target}).hint,
              "name one of billing, mail");

  const work::Changed spared = orders.act({"replay", {"2", "3"}, "ann", "", {}, "mail"});
  EXPECT_EQ(spared.refused, std::vector<std::string>{"event 2 was discarded for mail"});
  EXPECT_EQ(mail.count(Phase::due), 1);
  EXPECT_EQ(orders.act({"replay", {"3", "1", "2"}, "ann", "", {}, "billing"}).count, 3);
  EXPECT_EQ(mail.count(Phase::due), 1);
  EXPECT_EQ(orders.count(Phase::done), 3);
  EXPECT_EQ(orders.show("1").events.back().what, "replay to billing");
  add(Phase::parked, "b");
  EXPECT_PRED_FORMAT2(IsSubstring, "all subscribers",
                      orders.act({"edit", {"4"}, "ann", "", work::StoredMessage{"y"}}).warning);
  start({{"table", "outbox_orders__billing"}});
  ASSERT_TRUE(wait_for(3));
  EXPECT_EQ(bodies, (BodyList{"one", "two", "three"}));
  EXPECT_EQ(seen[0].message.headers.text("eventId"), orders.show("1").item.event_id);
}

TEST_P(OutboxStores, WithoutSentRowsThereIsNoReplay) {
  declare({{"sentPolicy", "delete"}});
  EXPECT_EQ(store().info().actions.back().name, "unpark");
  EXPECT_PRED_FORMAT2(IsSubstring, "deleted at once",
                      client().refusal({"replay", {"1"}, "ann"}).what);
}

TEST_P(OutboxStores, AnEditKeepsKindsAndWhatTheEngineHasStored) {
  declare({});
  testing::WorkClient orders = client();
  const auto edit = [&](std::string body, const char* headers) {
    run("UPDATE outbox_orders SET status = 'dead'");
    return orders
        .act({"edit", {"1"}, "ann", "", work::StoredMessage{std::move(body), object(headers)}})
        .count;
  };
  const auto stored = [&](const std::string& column) {
    return run("SELECT " + column + " FROM outbox_orders").rows.at(0)[0];
  };
  run("INSERT INTO outbox_orders (headers) VALUES ($1)",
      {R"({"n":1.10,"old":"x","kept.sent":{"Authorization":"secret"},"drom.received":["n"]})"});
  EXPECT_EQ(to_json(orders.show("1").messages.at(0).headers), R"({"n":1.10,"old":"x"})");
  EXPECT_EQ(edit("", R"({"n": "1.10", "new": "y"})"), 1);
  EXPECT_TRUE(stored("payload").is_null());
  EXPECT_EQ(stored("headers").raw(),
            R"({"n":1.10,"kept.sent":{"Authorization":"secret"},"drom.received":["n"],"new":"y"})");
  EXPECT_EQ(number("SELECT count(*) FROM drom_actions WHERE original_headers LIKE '%secret%'"), 0);

  for (const std::string& body : {std::string("\xff\0", 2), std::string("text")}) {
    EXPECT_EQ(edit(body, "{}"), 1);
    EXPECT_TRUE(stored("payload").is_null());
    EXPECT_TRUE(stored("payload_bytes").is_bytes());
    EXPECT_EQ(stored("payload_bytes").raw(), body);
  }

  run("UPDATE outbox_orders SET headers = 'no json', status = 'dead'");
  EXPECT_EQ(orders
                .refusal({"edit",
                          {"1"},
                          "ann",
                          "",
                          work::StoredMessage{"", object(R"({"outbox.type": "x"})")}})
                .kind,
            ErrorKind::data);
  EXPECT_EQ(edit("text", "{}"), 1);
  EXPECT_EQ(stored("headers").raw(), "{}");
  EXPECT_EQ(number("SELECT count(*) FROM drom_actions WHERE original_headers LIKE '%no json%'"), 1);
  EXPECT_EQ(orders.show("1").originals.size(), 4U);
}

TEST_P(OutboxStores, TheValueOfADeferredSendIsEditedAsJson) {
  declare({});
  mark_deferred_sends(harness, *database, "outbox_orders");
  for (const Value& value : {*parse_json(R"({"price":1.10})"), Value(List{Value(clock->wall())})}) {
    Message message{value, {}};
    preserve_body(message);
    run("INSERT INTO outbox_orders (type, payload_bytes, headers, status) VALUES ('kafka:sales', $1, $2, 'dead')",
        {message.body, R"({"kept.drom.bodyForm":"exact"})"});
  }
  testing::WorkClient sends = client();
  EXPECT_EQ(sends.show("1").item.wait.target, "kafka:sales");
  EXPECT_EQ(sends.show("1").messages.at(0).body, R"({"price":1.10})");
  EXPECT_EQ(sends.refusal({"edit", {"1"}, "ann", "", work::StoredMessage{"{"}}).kind,
            ErrorKind::data);
  EXPECT_PRED_FORMAT2(IsSubstring, "would lose",
                      sends.refusal({"edit", {"2"}, "ann", "", work::StoredMessage{"[]"}}).what);
  EXPECT_EQ(sends.act({"edit", {"1"}, "ann", "", work::StoredMessage{R"({"price":2.50})"}}).count,
            1);
  Message sent{run("SELECT payload_bytes FROM outbox_orders WHERE id = 1").rows.at(0)[0], {}};
  sent.headers.set("drom.bodyForm", "exact");
  ASSERT_TRUE(restore_body(sent).ok());
  EXPECT_TRUE(sent.body.is_object());
  EXPECT_EQ(to_json(sent.body), R"({"price":2.50})");
}

std::string shown_count(testing::WorkClient& store, work::Phase phase) {
  const work::Counts counts = store.counts();
  const auto at = static_cast<size_t>(phase);
  return std::to_string(counts.of.at(at)) + (counts.is_least(at) ? "+" : "");
}

TEST_P(OutboxStores, ACountIsExactOrSaysThatItIsNot) {
  declare({});
  add(Phase::dead, "a");
  add_many(Phase::done, 1500);
  testing::WorkClient orders = client();
  EXPECT_EQ(shown_count(orders, Phase::done), "1500");
  add_many(Phase::due, 10'000);
  add(Phase::scheduled, "between");
  EXPECT_EQ(shown_count(orders, Phase::scheduled), "1");
  add_many(Phase::due, 10'000);
  EXPECT_EQ(shown_count(orders, Phase::due), "10000+");
  EXPECT_EQ(shown_count(orders, Phase::scheduled), "0+");
  EXPECT_EQ(shown_count(orders, Phase::done), like_mysql() ? "1500" : "999+");
  EXPECT_EQ(shown_count(orders, Phase::dead), "1");
}

TEST_P(OutboxStores, ALargeTableIsReadInBoundedParts) {
  declare({});
  add(Phase::dead, "a");
  add(Phase::done, "a");
  add_many(Phase::done, 51'000);
  add(Phase::done, "a");
  add(Phase::parked, "b");
  add(Phase::dead, "c");
  testing::WorkClient orders = client();
  EXPECT_EQ(shown_count(orders, Phase::done), like_mysql() ? "10000+" : "1997+");
  EXPECT_EQ(shown_count(orders, Phase::dead), "2");
  const work::Page open = orders.page({});
  EXPECT_EQ(open.items.size(), 3U);
  EXPECT_EQ(open.next, "");
  const work::Page first = orders.page({.text = "a"});
  ASSERT_EQ(first.items.size(), 2U);
  EXPECT_EQ(first.items[0].phase, Phase::dead);
  EXPECT_GT(std::stoll(first.items[1].id), 51'000);
  const work::Page rest = orders.page({.text = "a", .after = first.next});
  ASSERT_EQ(rest.items.size(), 1U);
  EXPECT_EQ(rest.items[0].id, "2");
  EXPECT_EQ(orders.page({.text = "2"}).items.size(), 1U);
  // A replay collects its events oldest first.
  EXPECT_EQ(orders.all({.key = "a", .phase = Phase::done}).at(0).id, "2");
}

TEST_P(OutboxStores, InLogModeItHasHeldRowsAndThoseThatWait) {
  if (!postgres()) return;
  script(log_ddl("outbox_orders"));
  discover();
  add(Phase::dead, "held");
  run("INSERT INTO outbox_orders_log (key, payload) VALUES ('a', 'one'), ('b', 'two')");
  testing::WorkClient orders = client();
  EXPECT_EQ(orders.count(Phase::due), 2);
  EXPECT_EQ(orders.counts().trouble, "no relay holds a lease");
  EXPECT_EQ(orders.keys({.limit = 1}), "held a b");
  EXPECT_EQ(orders.show(orders.item("b").id).messages.at(0).body, "two");
  EXPECT_PRED_FORMAT2(IsSubstring, "in the log",
                      orders.act({"discard", {"log-1"}, "ann"}).refused.at(0));
  EXPECT_PRED_FORMAT2(IsSubstring, "not kept", orders.refusal({"replay", {"1"}, "ann"}).what);
  start({{"mode", "log"}});
  EXPECT_TRUE(until([&] { return orders.keys({}) == "held"; }));
  EXPECT_EQ(bodies, (BodyList{"one", "two"}));
}

TEST_P(OutboxStores, WithoutARecordOnlyAnEditIsRefused) {
  declare({});
  run("CREATE TABLE drom_actions (unusable bigint)");
  add(Phase::dead, "a");
  EXPECT_EQ(client().refusal({"edit", {"1"}, "ann", "", work::StoredMessage{"y"}}).kind,
            ErrorKind::denied);
  EXPECT_EQ(client().act({"retry", {"1"}, "ann"}).count, 1);
  EXPECT_EQ(client().show("1").messages.at(0).body, "x");
}

INSTANTIATE_TEST_SUITE_P(Dialects, OutboxStores, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::outbox
