// The tables and relays of one outbox, for tests of log mode on a real PostgreSQL.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "outbox/operate/admin.hpp"
#include "outbox/relay/log_source.hpp"
#include "outbox/relay/pump_fixture.hpp"
#include "outbox/table/log_sql.hpp"
#include "outbox/table/log_status.hpp"
#include "support/slowdown.hpp"
#include "support/sql_fixture.hpp"

namespace drom::outbox {

using std::chrono::seconds;

// In the modes that have a log.
class LogModeDb : public testing::SqlFixture, public ::testing::WithParamInterface<Mode> {
 protected:
  LogModeDb() : SqlFixture(sql::Dialect::postgres) {}

  void SetUp() override {
    SqlFixture::SetUp();
    if (IsSkipped() || HasFatalFailure()) return;
    options.uri = "outbox:x";
    options.table = "outbox_x";
    options.mode = GetParam();
    options.cdc.slot = options.cdc.publication = "drom_" + schema();
    options.headers = {"*"};
    options.policy.retry = Backoff{milliseconds(20), 2, milliseconds(200), 0};
    options.policy.pause = Backoff{milliseconds(20), 2, milliseconds(100), 0};
    options.policy.poll_min = milliseconds(5);
    options.policy.poll_max = milliseconds(20);
    options.policy.lease = slowed(milliseconds(600));
    producer = make_producer(services(*database), options);
    const Result<void> opened = harness.run(producer->open());
    ASSERT_TRUE(opened.ok()) << opened.error().message();
  }
  void TearDown() override {
    stop_all();
    pumps.clear();
    producer.reset();
    if (database && options.mode == Mode::cdc) {
      drop_slot();
      run("DROP PUBLICATION IF EXISTS " + options.cdc.publication);
    }
    SqlFixture::TearDown();
  }

  // It may be read for a moment after its reader has gone.
  void drop_slot() {
    EXPECT_TRUE(until([&] {
      List name;
      name.push_back(options.cdc.slot);
      const Result<sql::Rows> dropped = harness.run(database->execute(
          "SELECT pg_drop_replication_slot(slot_name)::text FROM pg_replication_slots WHERE "
          "slot_name = $1::text",
          std::move(name)));
      return dropped.ok();
    }));
  }
  OutboxServices services(sql::Database& on) {
    return OutboxServices{
        {harness.io(), *clock, harness.captured, harness.rng(), harness}, on, &board};
  }
  void send(std::string body, std::string key, UnitOfWork* unit = nullptr) {
    Batch batch;
    Exchange exchange;
    exchange.message.body = std::move(body);
    exchange.key = std::move(key);
    exchange.unit = unit;
    batch.push_back(std::move(exchange));
    Scope scope = harness.scope();
    harness.run(producer->run(batch, scope));
    EXPECT_FALSE(batch[0].failed()) << batch[0].error->message();
  }
  Pump& start(Handler handler = {}, sql::Database* on = nullptr) {
    auto pump = std::make_unique<Pump>();
    pump->name = "relay" + std::to_string(pumps.size() + 1);
    pump->handler = std::move(handler);
    pump->seen = &seen;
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
  void stop_all() {
    for (auto& pump : pumps) stop(*pump);
  }
  // Gives up only when deliveries stall: a large backlog takes long under a sanitizer.
  bool wait_for(size_t count) {
    while (seen.size() < count) {
      const size_t before = seen.size();
      if (!until([&] { return seen.size() > before; })) return false;
    }
    return true;
  }
  LogStatus log() {
    Result<std::optional<LogStatus>> found =
        harness.run(log_status(*database, "outbox_x", 1'000'000));
    EXPECT_TRUE(found.ok() && *found) << (found.ok() ? "no log" : found.error().message());
    return found.ok() && *found ? **found : LogStatus();
  }
  // Everything is delivered, and the checkpoint says so.
  bool drained() {
    return until([&] {
      return log().due == 0 &&
             number("SELECT count(*) FROM outbox_x WHERE status IN ('due', 'parked')") == 0;
    });
  }
  int64_t in_state(const std::string& state) {
    return number("SELECT count(*) FROM outbox_x WHERE status = '" + state + "'");
  }
  std::set<std::string> distinct() const {
    std::set<std::string> out;
    for (const Seen& s : seen) out.insert(s.body);
    return out;
  }
  std::vector<std::string> bodies(const std::string& key) const {
    std::vector<std::string> out;
    for (const Seen& s : seen)
      if (s.key == key) out.push_back(s.body);
    return out;
  }
  // Bodies are numbers that grow within a key; a number may come again.
  void expect_key_order() {
    std::map<std::string, int64_t> last;
    std::set<std::string> known;
    for (const Seen& s : seen) {
      if (!known.insert(s.body).second || s.key.empty()) continue;
      const int64_t n = Value(s.body).to_int().value_or(-1);
      EXPECT_GT(n, last[s.key]) << "key " << s.key;
      last[s.key] = n;
    }
  }
  void insert_many(int first, int last, int keys) {
    run("INSERT INTO outbox_x_log (key, payload) SELECT 'k' || i % " + std::to_string(keys) +
        ", i::text FROM generate_series(" + std::to_string(first) + ", " + std::to_string(last) +
        ") AS i");
  }

  SampleBoard board;
  OutboxOptions options;
  std::unique_ptr<Producer> producer;
  std::vector<std::unique_ptr<Pump>> pumps;
  std::vector<Seen> seen;
};

inline std::string mode_name(const ::testing::TestParamInfo<Mode>& info) {
  return info.param == Mode::cdc ? "cdc" : "log";
}

}  // namespace drom::outbox
