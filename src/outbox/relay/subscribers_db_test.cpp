// Several subscribers of one outbox on real databases, in the modes that have tables: each gets
// every event in the order of its key, whatever becomes of the others.
#include "outbox/relay/places_fixture.hpp"

namespace drom::outbox {
namespace {

using SubscribersDb = PlacesDb;

TEST_P(SubscribersDb, EachGetsEveryEventOnceAlsoThoseThatWereThereBefore) {
  send(1, 100);
  Pump& billing = subscribe("billing");
  Pump& mail = subscribe("mail");
  start(billing);
  ASSERT_TRUE(wait_for("billing", 100)) << "nobody waits for a relay that has not begun";
  start(mail);
  send(101, 300);
  ASSERT_TRUE(wait_for("billing", 300));
  ASSERT_TRUE(wait_for("mail", 300));
  let_pass(milliseconds(50));
  expect_all("billing", 1, 300);
  expect_all("mail", 1, 300);
}

TEST_P(SubscribersDb, AnEventIsTheSameToAllOfThem) {
  const std::string log = options.mode == Mode::log ? "_log" : "";
  run("INSERT INTO outbox_x" + log + " (event_id, " + (like_mysql() ? "`key`" : "key") +
      ", type, payload, headers, created_at) VALUES ('e1', 'k', 'order.created', '{\"id\": 1}', "
      "'{\"traceparent\": \"00-ab\"}', '2026-01-02 03:04:05')");
  std::map<std::string, std::string> heads;
  const auto note = [&](const std::string& name) {
    return [&heads, name](const Exchange& exchange) -> std::optional<Error> {
      const Headers& headers = exchange.message.headers;
      for (const char* header : {"eventId", "eventType", "traceparent", "outbox.createdAt"})
        heads[name] += headers.find(header)->to_text() + " ";
      return std::nullopt;
    };
  };
  Pump& billing = subscribe("billing", note("billing"));
  Pump& mail = subscribe("mail", note("mail"));
  start(billing);
  start(mail);
  ASSERT_TRUE(wait_for("billing", 1));
  ASSERT_TRUE(wait_for("mail", 1));
  EXPECT_EQ(heads["billing"], heads["mail"]);
  EXPECT_TRUE(heads["mail"].starts_with("e1 order.created 00-ab 2026-01-02")) << heads["mail"];
}

TEST_P(SubscribersDb, OneThatFailsCostsTheOthersNothing) {
  bool works = false;
  Pump& billing = subscribe("billing");
  Pump& mail = subscribe("mail", [&](const Exchange&) -> std::optional<Error> {
    if (works) return std::nullopt;
    return Error(ErrorKind::not_connected, "away");
  });
  start(billing);
  start(mail);
  send(1, 50);
  ASSERT_TRUE(wait_for("billing", 50));
  let_pass(milliseconds(100));
  expect_all("billing", 1, 50);
  EXPECT_TRUE(seen["mail"].empty());
  works = true;
  ASSERT_TRUE(wait_for("mail", 50));
  expect_all("mail", 1, 50);
  expect_all("billing", 1, 50);
}

TEST_P(SubscribersDb, OneMayComeAndGoWhileTheOthersWork) {
  start(subscribe("billing"));
  send(1, 10);
  ASSERT_TRUE(wait_for("billing", 10));
  EXPECT_EQ(names(), std::vector<std::string>{"billing"});
  Pump& mail = subscribe("mail");
  start(mail);
  send(11, 20);
  ASSERT_TRUE(wait_for("mail", 10));
  expect_all("mail", 11, 20);
  EXPECT_EQ(names(), (std::vector<std::string>{"billing", "mail"}));
  stop(mail);
  send(21, 30);
  ASSERT_TRUE(wait_for("billing", 30));
  const Result<void> dropped = harness.run(drop_queue(*database, "outbox_x__mail"));
  ASSERT_TRUE(dropped.ok()) << dropped.error().message();
  EXPECT_EQ(names(), std::vector<std::string>{"billing"});
  send(31, 40);
  ASSERT_TRUE(wait_for("billing", 40));
  expect_all("billing", 1, 40);
}

TEST_P(SubscribersDb, EventsWaitWhileNobodySubscribes) {
  start(subscribe("billing"));
  send(1, 5);
  ASSERT_TRUE(wait_for("billing", 5));
  ASSERT_TRUE(harness.run(drop_queue(*database, "outbox_x__billing")).ok());
  send(6, 10);
  let_pass(milliseconds(200));
  const Result<Status> found = harness.run(status(*database, own_shape("outbox_x")));
  ASSERT_TRUE(found.ok()) << found.error().message();
  EXPECT_EQ(found->backlog.unsent, 5);
  start(subscribe("mail"));
  ASSERT_TRUE(wait_for("mail", 5));
  expect_all("mail", 6, 10);
}

TEST_P(SubscribersDb, OneMayBeginWhileTheLastOneEnds) {
  Pump& billing = subscribe("billing");
  Pump& mail = subscribe("mail");
  start(billing);
  billing.stopping = true;
  billing.consumer->stop();
  ASSERT_TRUE(until([&] { return billing.ended; }));
  harness.spawn(billing.consumer->close());
  start(mail);
  send(1, 10);
  ASSERT_TRUE(wait_for("mail", 10));
  expect_all("mail", 1, 10);
}

TEST_P(SubscribersDb, TheStateOfEachIsTold) {
  Pump& billing = subscribe("billing");
  Pump& mail = subscribe("mail", [&](const Exchange&) -> std::optional<Error> {
    return Error(ErrorKind::data, "no address");
  });
  start(billing);
  start(mail);
  send(1, 5);
  ASSERT_TRUE(wait_for("billing", 5));
  Status found;
  EXPECT_TRUE(until([&] {
    Result<Status> now = harness.run(status(*database, own_shape("outbox_x")));
    if (now) found = std::move(*now);
    return found.subscribers.size() == 2 && found.subscribers[1].count("dead") == 5;
  }));
  ASSERT_EQ(found.subscribers.size(), 2u);
  EXPECT_EQ(found.subscribers[0].subscriber, "billing");
  EXPECT_EQ(found.subscribers[0].count("dead"), 0);
  EXPECT_EQ(found.subscribers[1].subscriber, "mail");
}

TEST_P(SubscribersDb, ARelayWithoutANameTakesNoEventFromThem) {
  Pump& mail = subscribe("mail");
  start(mail);
  stop(mail);
  Pump& unnamed = subscribe("", [](const Exchange& exchange) -> std::optional<Error> {
    if (exchange.message.body.to_text() != "20") return std::nullopt;
    return Error(ErrorKind::data, "no address");
  });
  start(unnamed);
  send(1, 20);
  ASSERT_TRUE(wait_for("", 19));
  ASSERT_TRUE(
      until([&] { return number("SELECT count(*) FROM outbox_x WHERE status = 'dead'") == 1; }));
  stop(unnamed);
  EXPECT_TRUE(harness.captured.contains("give it a name"));
  start(subscribe("mail"));
  ASSERT_TRUE(wait_for("mail", 20));
  expect_all("mail", 1, 20);
}

TEST_P(SubscribersDb, ATableThatOnlyLooksLikeASubscribersGetsNothingFromARelayWithoutAName) {
  ASSERT_TRUE(harness.run(init(*database, own_shape("outbox_x__eu"))).ok());
  Pump& unnamed = subscribe("");
  start(unnamed);
  send(1, 5);
  ASSERT_TRUE(wait_for("", 5));
  stop(unnamed);
  EXPECT_EQ(number("SELECT count(*) FROM outbox_x__eu"), 0);
  EXPECT_FALSE(harness.captured.contains("outbox_x__eu"));
}

TEST_P(SubscribersDb, EventsOfARenamedOneAreReportedAtTheStart) {
  Pump& billing = subscribe("billing", [](const Exchange&) -> std::optional<Error> {
    return Error(ErrorKind::not_connected, "away");
  });
  Pump& mail = subscribe("mail");
  start(billing);
  start(mail);
  send(1, 3);
  ASSERT_TRUE(wait_for("mail", 3));
  stop(billing);
  stop(mail);
  EXPECT_FALSE(harness.captured.contains("no running process"));
  modes.clear();
  distributor = std::make_shared<Distributor>(services(), options);
  start(subscribe("invoices"));
  EXPECT_TRUE(
      until([&] { return harness.captured.contains("3 events wait in table outbox_x__billing"); }));
  EXPECT_FALSE(harness.captured.contains("in table outbox_x__mail"));
}

TEST_P(SubscribersDb, EventsOfARenamedOutboxAreReportedAtItsFirstStart) {
  Pump& old = subscribe("");
  start(old);
  send(1, 1);
  ASSERT_TRUE(wait_for("", 1));
  stop(old);
  send(2, 3);
  options.table = "outbox_y";
  start(subscribe(""));
  EXPECT_TRUE(until([&] { return harness.captured.contains("2 events wait in table outbox_x,"); }));
}

TEST_P(SubscribersDb, GaugesShowTheDeadAndParkedRowsOfEachAfterARestart) {
  ASSERT_TRUE(harness.run(init(*database, own_shape("outbox_x__mail"))).ok());
  run("INSERT INTO outbox_x__mail (status) VALUES ('dead'), ('dead'), ('sent')");
  run("INSERT INTO outbox_x__mail (status, next_attempt_at) VALUES ('parked', " +
      Syntax::of(database->dialect()).never() + ")");
  start(subscribe("mail"));
  const auto gauge = [&](std::string_view name) {
    double sum = 0;
    for (const Samples::Sample& sample : board.read().named(name))
      if (sample.labels.front().second == "outbox:x?subscriber=mail") sum += sample.value;
    return sum;
  };
  EXPECT_TRUE(until([&] { return gauge("drom_outbox_dead_rows") == 2; }));
  EXPECT_EQ(gauge("drom_outbox_parked_rows"), 1);
}

INSTANTIATE_TEST_SUITE_P(Places, SubscribersDb, ::testing::ValuesIn(places()), place_name);

}  // namespace
}  // namespace drom::outbox
