#include "history/writer.hpp"

#include <list>

#include "history/history.hpp"
#include "history/recorder.hpp"
#include "support/sql_fixture.hpp"

namespace drom::history {
namespace {

// The history of one process, fed with spans that the test makes up.
struct RecordingProcess {
  RecordingProcess(sql::Database& database, const Shard& shard, const Settings& settings)
      : writer(dynamic_cast<sql::Driver&>(database), settings.limits, shard),
        tray(std::make_shared<Tray>(settings.service, size_t{1} << 24U, [this] { writer.wake(); })),
        recorder(settings, tray, [](std::string text) { return text; }) {
    writer.add(tray);
    writer.start();
  }

  Writer writer;
  std::shared_ptr<Tray> tray;
  Recorder recorder;
};

class HistoryTables : public testing::SqlTest {
 protected:
  struct Happening {
    int trace = 1;
    std::string route = "ship", key{}, event{};
    SpanEnd outcome = SpanEnd::ok;
    int attempt = 1;
    std::vector<SpanContext> links{};
  };

  void TearDown() override {
    flush();
    SqlTest::TearDown();
  }

  static TraceId trace_id(int number) {
    return {1, static_cast<uint8_t>(number / 256), static_cast<uint8_t>(number % 256)};
  }
  RecordingProcess& start() {
    const Shard shard{harness.io(), *clock, harness.captured, harness.rng(), harness};
    return processes.emplace_back(*database, shard, settings);
  }
  void record(const Happening& what) {
    if (processes.empty()) start();
    Exchange exchange(Message{Value(body), {}});
    exchange.key = what.key;
    if (!what.event.empty()) exchange.message.headers.set("eventId", what.event);
    const Error error(ErrorKind::transient, "no stock");
    Span span{.context = {trace_id(what.trace), ++spans},
              .links = what.links,
              .attempt = what.attempt,
              .outcome = what.outcome,
              .error = what.outcome == SpanEnd::failed ? &error : nullptr};
    span.began = began + microseconds(spans);
    const StepPlace place{.level = SpanLevel::route,
                          .index = std::hash<std::string>{}(what.route),
                          .route = what.route};
    processes.back().recorder.ended(place, exchange, span);
  }
  void flush() {
    for (RecordingProcess& process : processes) harness.run(process.writer.stop());
    processes.clear();
  }
  // A stop waits only briefly for the database, which is too little for many moments on a slow one.
  void flush_after(const std::string& last_key) {
    EXPECT_TRUE(until([&] { return !routes({last_key}).empty(); }));
    flush();
  }
  Found found(Search search) {
    Result<Found> out = harness.run(find(*database, std::move(search)));
    EXPECT_TRUE(out) << out.error().message();
    return out ? std::move(*out) : Found();
  }
  std::string routes(Search search) {
    std::string out;
    for (const Moment& moment : found(std::move(search)).moments) out += moment.route + " ";
    return out;
  }
  bool has_tables() { return found({"x"}).has_table; }

  Settings settings{.all = true, .service = "shop"};
  std::list<RecordingProcess> processes;
  WallTime began = clock->wall();
  std::string body;
  uint64_t spans = 0;
};

TEST_P(HistoryTables, FindsTheWholeTraceByKeyEventOrTraceId) {
  EXPECT_FALSE(has_tables());
  record({.route = "accept"});
  record({.trace = 2, .route = "other", .key = "420"});
  start();
  record({.key = "42", .event = "e1", .outcome = SpanEnd::failed});
  record({.key = "42", .event = "e1", .attempt = 2});
  record({.trace = 3, .route = "group", .links = {{trace_id(1)}, {trace_id(2)}}});
  record({.trace = 3, .route = "invoice"});
  const std::string story = "accept ship ship group invoice ";
  ASSERT_TRUE(until([&] { return routes({"42"}) == story; })) << routes({"42"});
  EXPECT_EQ(routes({"e1"}), story);
  EXPECT_EQ(routes({to_hex(trace_id(1))}), story);
  EXPECT_EQ(routes({"4"}), "");
  EXPECT_EQ(routes({""}), "");
  EXPECT_EQ(routes({.text = "42", .to = began + microseconds(3)}), "accept ");
  EXPECT_EQ(routes({.text = "42", .from = began + microseconds(5)}), "group invoice ");
  const Found failures = found({.text = "42", .failures = true});
  ASSERT_EQ(failures.moments.size(), 1U);
  const Moment& failure = failures.moments[0];
  EXPECT_EQ(failure.error + "/" + failure.service + "/" + failure.key + "/" + failure.event_id,
            "no stock/shop/42/e1");
  EXPECT_EQ(failure.at, (began + microseconds(3)).time_since_epoch());
  EXPECT_EQ(failure.span_id, "0000000000000003");
  EXPECT_FALSE(failure.message);
  EXPECT_FALSE(failures.capped);
}

TEST_P(HistoryTables, ManyAttemptsTakeLittleRoomAndHideNothing) {
  record({.route = "accept"});
  for (int attempt = 1; attempt <= 10'000; ++attempt)
    record({.key = "42", .event = "e1", .outcome = SpanEnd::failed, .attempt = attempt});
  record({.key = "42", .event = "e1", .attempt = 10'001});
  flush();
  EXPECT_LT(number("SELECT sum(bytes) FROM drom_history_part"), 2000);
  const Found all = found({"42"});
  ASSERT_EQ(all.moments.size(), 1U + 16 + 9 + 1);
  EXPECT_EQ(all.repeats, 8192 - 16 - 9);
  const Found few = found({.text = "42", .limit = 10});
  ASSERT_EQ(few.moments.size(), 8U);
  EXPECT_TRUE(few.capped);
  EXPECT_EQ(few.moments.front().route, "accept");
  EXPECT_EQ(few.moments.back().attempt, 10'001);
}

TEST_P(HistoryTables, OtherMessagesOfTheTraceGoFirst) {
  record({.route = "import"});
  for (int i = 0; i < 3000; ++i) record({.key = std::to_string(i)});
  flush_after("2999");
  EXPECT_EQ(routes({"42"}), "import ship ");
  const Found all = found({to_hex(trace_id(1))});
  EXPECT_TRUE(all.capped);
  ASSERT_FALSE(all.moments.empty());
  EXPECT_EQ(all.moments.back().key, "2999");
}

TEST_P(HistoryTables, TheOldestGoWhenItIsTooLarge) {
  settings.limits.bytes = 400'000;
  settings.bodies = true;
  for (int i = 0; i < 40; ++i) {
    body = "pwd=x&n=" + std::to_string(i) + std::string(50'000, '.');
    record({.trace = i, .key = std::to_string(i)});
  }
  ASSERT_TRUE(until([&] {
    return routes({"39"}) == "ship " &&
           number("SELECT sum(length(data)) FROM drom_history") <= settings.limits.bytes;
  }));
  EXPECT_EQ(routes({"0"}), "");
  EXPECT_EQ(found({"39"}).moments.at(0).message.value().body.substr(0, 13), "pwd=***&n=39.");
}

TEST_P(HistoryTables, OldPartsGoWithAllTheirRows) {
  began -= std::chrono::days(8);
  const auto usual_age = std::exchange(settings.limits.age, std::chrono::days(30));
  for (int i = 0; i < 3000; ++i) record({.trace = i, .key = std::to_string(i)});
  flush_after("2999");
  ASSERT_EQ(routes({"7"}), "ship ");
  settings.limits.age = usual_age;
  run("UPDATE drom_history_part SET bytes = 2000000");  // several slices
  began += std::chrono::days(2);
  record({.key = "young"});
  ASSERT_TRUE(until([&] { return routes({"young"}) == "ship " && routes({"2999"}).empty(); }));
  ASSERT_TRUE(until([&] { return number("SELECT count(*) FROM drom_history_part") == 1; }));
  EXPECT_EQ(number("SELECT count(*) FROM drom_history"), 1);
  EXPECT_EQ(number("SELECT count(*) FROM drom_history_key"), 2);
}

TEST_P(HistoryTables, APartWhoseIdIsTakenIsRefused) {
  ASSERT_TRUE(harness.run(database->script(tables_ddl(GetParam()))).ok());
  const Block block{.bytes = "x", .terms = {1}, .first_at = 1, .last_at = 1};
  const std::array blocks{&block};
  for (const bool first : {true, false}) {
    Part part{.id = 7};
    const auto done = harness.run(database->execute_all(append_blocks(GetParam(), part, blocks)));
    EXPECT_TRUE(first ? done.ok() : !done && done.error().kind == ErrorKind::rejected);
  }
  EXPECT_EQ(number("SELECT count(*) FROM drom_history"), 1);
}

INSTANTIATE_TEST_SUITE_P(Dialects, HistoryTables, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::history
