// The whole metrics page against tests/golden/metrics.txt: dashboards and alarms depend on its names
// and labels. DROM_GOLDEN_UPDATE=1 rewrites the file.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "connectors/kafka/kafka_lag.hpp"
#include "connectors/rabbitmq/unrouted.hpp"
#include "net/http/server/tally.hpp"
#include "observe/metrics.hpp"
#include "outbox/relay/figures.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

using kafka::SourceLag;
using outbox::OutboxStats;
using outbox::relay_samples;

OutboxStats busy_relay() {
  OutboxStats out;
  out.sent = 7;
  out.failed = 11;
  out.dead = 12;
  out.parked = 13;
  out.purged = 14;
  out.in_flight = 15;
  out.buffered = 16;
  out.buckets = 64;
  out.paused = true;
  out.due = 3;
  out.oldest_due = milliseconds(1500);
  out.unsent = 4;
  out.oldest_unsent = milliseconds(90'000);
  out.lags = {{5, 2, milliseconds(1500)}, {9, 1, std::nullopt}};
  out.holder_pid = 4711;
  out.holder_age = milliseconds(61'000);
  return out;
}

OutboxStats stuck_stream() {
  OutboxStats out;
  out.reads = "log";
  out.streaming = true;
  out.slot_lag = 1'000'000;
  out.database_down = true;
  out.ready = false;
  out.why = "no row was sent or failed for 40s";
  return out;
}

std::string page() {
  const ProcessFigures process{"1.2.3", WallTime(milliseconds(1'700'000'000'250)), 9'000'000};
  Counters counters;
  counters.route("orders") = {9, 5, 3, 1, 2, 4, RouteState::started};
  counters.route("orders").took.add(milliseconds(40), 2);
  counters.sends("kafka:orders").add(milliseconds(30), 1);
  counters.duplicates("inbox", "orders") = 3;

  const char owners[6] = {};
  testing::Harness engine;
  SampleBoard& board = SampleBoard::of(engine);
  board.add(&owners[0], relay_samples("outbox:orders", [] { return OutboxStats(); }));
  board.add(&owners[1], relay_samples("outbox:orders", busy_relay));
  board.add(&owners[2], relay_samples("outbox:orders", stuck_stream));
  board.add(&owners[3], relay_samples("outbox:mails", busy_relay));
  const auto behind = [] { return std::vector<SourceLag>{{"orders", 0, 3}, {"orders", 1, 0}}; };
  board.add(&owners[4], kafka::lag_samples("kafka:orders", behind));
  board.add(&owners[5], kafka::lag_samples("kafka:orders", behind));
  shared_tally<HttpTally>(engine).answers = {{200, 5}, {503, 1}};
  shared_tally<UnroutedTally>(engine).messages = {{{"rabbitmq:ev", Unrouted::waits}, 7},
                                                  {{"rabbitmq:ev", Unrouted::failed}, 2},
                                                  {{"rabbitmq:ev", Unrouted::parked}, 3},
                                                  {{"rabbitmq:ev", Unrouted::dropped}, 4}};
  return metrics_text(process, counters, board);
}

TEST(MetricsPage, EqualsTheGoldenFile) {
  const char* const path = DROM_SOURCE_DIR "/tests/golden/metrics.txt";
  if (std::getenv("DROM_GOLDEN_UPDATE")) std::ofstream(path) << page();
  std::ostringstream expected;
  expected << std::ifstream(path).rdbuf();
  EXPECT_EQ(page(), expected.str());
}

TEST(HealthPage, NamesARelayByItsUriAndWhatItReads) {
  const SampleSource table = relay_samples("outbox:orders", busy_relay);
  EXPECT_EQ(table.health_name, "outbox:orders");
  EXPECT_EQ(table.why_not_ready(), "");
  const SampleSource log = relay_samples("outbox:orders", stuck_stream);
  EXPECT_EQ(log.health_name, "outbox:orders (log)");
  EXPECT_EQ(log.why_not_ready(), stuck_stream().why);
}

}  // namespace
}  // namespace drom
