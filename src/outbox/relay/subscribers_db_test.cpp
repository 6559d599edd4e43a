// Several subscribers of one outbox on real databases, in the modes that have tables: each gets
// every event in the order of its key, whatever becomes of the others.
#include "connectors/outbox/outbox.hpp"
#include "outbox/relay/distributor.hpp"
#include "outbox/relay/log_mode_fixture.hpp"
#include "outbox/table/subscribers.hpp"
#include "support/endpoints.hpp"

namespace drom::outbox {
namespace {

struct Place {
  sql::Dialect dialect;
  Mode mode;
};

class SubscribersDb : public testing::SqlFixture, public ::testing::WithParamInterface<Place> {
 protected:
  SubscribersDb() : SqlFixture(GetParam().dialect) {}

  void SetUp() override {
    SqlFixture::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    options.uri = "outbox:x";
    options.table = "outbox_x";
    options.mode = GetParam().mode;
    options.headers = {"*"};
    options.policy.retry = Backoff{milliseconds(20), 2, milliseconds(200), 0};
    options.policy.pause = Backoff{milliseconds(20), 2, milliseconds(100), 0};
    options.policy.poll_min = milliseconds(5);
    options.policy.poll_max = milliseconds(20);
    options.policy.lease = milliseconds(600);
    distributor = std::make_shared<Distributor>(services(), options);
    producer = make_producer(services(), options);
    const Result<void> opened = harness.run(producer->open());
    ASSERT_TRUE(opened.ok()) << opened.error().message();
  }
  void TearDown() override {
    for (auto& pump : pumps) stop(*pump);
    pumps.clear();
    distributor.reset();
    producer.reset();
    SqlFixture::TearDown();
  }

  OutboxServices services() {
    return OutboxServices{{harness.io(), *clock, harness.captured, harness.rng(), harness},
                          *database};
  }
  void send(int first, int last) {
    Batch batch;
    for (int i = first; i <= last; ++i) {
      Exchange& exchange = batch.emplace_back();
      exchange.message.body = std::to_string(i);
      exchange.key = "k" + std::to_string(i % 5);
    }
    Scope scope = harness.scope();
    harness.run(producer->run(batch, scope));
    for (const Exchange& exchange : batch) EXPECT_FALSE(exchange.failed());
  }
  // Those of one engine are made first and opened then.
  Pump& subscribe(const std::string& name, Handler handler = {}) {
    auto pump = std::make_unique<Pump>();
    pump->name = name;
    pump->handler = std::move(handler);
    pump->seen = &seen[name];
    OutboxOptions own = options;
    own.subscriber = name;
    pump->consumer = make_subscriber(services(), own, distributor);
    pumps.push_back(std::move(pump));
    return *pumps.back();
  }
  void start(Pump& pump) {
    const Result<void> opened = harness.run(pump.consumer->open());
    ASSERT_TRUE(opened.ok()) << opened.error().message();
    harness.spawn(pump.run());
  }
  void stop(Pump& pump) {
    if (!pump.consumer) return;
    pump.stopping = true;
    pump.consumer->stop();
    EXPECT_TRUE(until([&] { return pump.ended; }));
    harness.run(pump.consumer->close());
    pump.consumer.reset();
  }
  bool wait_for(const std::string& name, size_t count) {
    return until([&] { return seen[name].size() >= count; });
  }
  // The numbers from `first` to `last`, once each and in order within a key.
  void expect_all(const std::string& name, int first, int last) {
    std::map<std::string, int64_t> before;
    std::set<int64_t> all;
    for (const Seen& one : seen[name]) {
      const int64_t n = Value(one.body).to_int().value_or(-1);
      EXPECT_GT(n, before[one.key]) << name << ", key " << one.key;
      before[one.key] = n;
      all.insert(n);
    }
    EXPECT_EQ(seen[name].size(), static_cast<size_t>(last - first + 1)) << name;
    EXPECT_EQ(all.size(), seen[name].size()) << name;
    if (all.empty()) return;
    EXPECT_EQ(*all.begin(), first) << name;
    EXPECT_EQ(*all.rbegin(), last) << name;
  }
  std::vector<std::string> names() {
    Result<std::vector<std::string>> found = harness.run(subscribers(*database, "outbox_x"));
    EXPECT_TRUE(found.ok()) << (found.ok() ? "" : found.error().message());
    return found.ok() ? *found : std::vector<std::string>();
  }

  OutboxOptions options;
  std::shared_ptr<Distributor> distributor;
  std::unique_ptr<Producer> producer;
  std::vector<std::unique_ptr<Pump>> pumps;
  std::map<std::string, std::vector<Seen>> seen;
};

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
  run("INSERT INTO outbox_x" + log + " (event_id, " + (mysql() ? "`key`" : "key") +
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

std::vector<Place> places() {
  std::vector<Place> out{{sql::Dialect::sqlite, Mode::claim}};
  for (const sql::Dialect dialect : testing::server_dialects())
    out.push_back({dialect, Mode::claim});
#ifdef DROM_POSTGRES
  out.push_back({sql::Dialect::postgres, Mode::log});
#endif
  return out;
}

INSTANTIATE_TEST_SUITE_P(Places, SubscribersDb, ::testing::ValuesIn(places()),
                         [](const ::testing::TestParamInfo<Place>& info) {
                           return std::string(sql::to_string(info.param.dialect)) +
                                  (info.param.mode == Mode::log ? "_log" : "");
                         });

}  // namespace
}  // namespace drom::outbox
