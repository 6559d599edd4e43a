// An outbox with relays and subscribers, on each database and in each mode that has tables.
#pragma once

#include "generated/plugins.hpp"
#include "outbox/relay/distributor.hpp"
#include "outbox/relay/log_mode_fixture.hpp"
#include "outbox/table/subscribers.hpp"
#include "support/endpoints.hpp"

namespace drom::outbox {

struct Place {
  sql::Dialect dialect;
  Mode mode;
};

class PlacesDb : public testing::SqlFixture, public ::testing::WithParamInterface<Place> {
 protected:
  PlacesDb() : SqlFixture(GetParam().dialect) {}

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
    options.policy.lease = slowed(milliseconds(600));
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
                          *database,
                          &board,
                          &modes};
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
  // Those of one engine are made first and opened then. An empty name makes a plain relay.
  Pump& subscribe(const std::string& name, Handler handler = {}) {
    auto pump = std::make_unique<Pump>();
    pump->name = name;
    pump->handler = std::move(handler);
    pump->seen = &seen[name];
    OutboxOptions own = options;
    own.subscriber = name;
    modes.try_emplace({database.get(), subscriber_table(options.table, name)}, Mode::claim);
    pump->consumer = name.empty() ? make_consumer(services(), own)
                                  : make_subscriber(services(), own, distributor);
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
  SampleBoard board;
  RelayModes modes;
  std::shared_ptr<Distributor> distributor;
  std::unique_ptr<Producer> producer;
  std::vector<std::unique_ptr<Pump>> pumps;
  std::map<std::string, std::vector<Seen>> seen;
};

inline std::vector<Place> places() {
  std::vector<Place> out{{sql::Dialect::sqlite, Mode::claim}};
  for (const sql::Dialect dialect : testing::server_dialects())
    out.push_back({dialect, Mode::claim});
#ifdef DROM_POSTGRES
  out.push_back({sql::Dialect::postgres, Mode::log});
#endif
  return out;
}

inline std::string place_name(const ::testing::TestParamInfo<Place>& info) {
  return std::string(sql::to_string(info.param.dialect)) +
         (info.param.mode == Mode::log ? "_log" : "");
}

}  // namespace drom::outbox
