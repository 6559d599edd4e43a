#include "base/moment.hpp"
#include "outbox/operate/verify.hpp"
#include "outbox/relay/foreign_table_fixture.hpp"
#include "outbox/table/local_times.hpp"

namespace drom::outbox {
namespace {

class LocalTimesDb : public ForeignDb {
 protected:
  using Texts = std::vector<std::string>;

  void create() {
    const std::string time = postgres() ? "timestamp" : like_mysql() ? "datetime" : "TEXT";
    run("CREATE TABLE events (id bigint PRIMARY KEY, payload text, made " + time + ", due " + time +
        ", done " + time + ")");
  }
  // As an application writes it whose clock is `offset` ahead of UTC.
  static std::string local(WallTime time, std::chrono::minutes offset) {
    std::string text = to_iso8601(time + offset).substr(0, 19);
    text[10] = ' ';
    return "'" + text + "'";
  }
  void insert(int id, const std::string& made, const std::string& due) {
    const std::string number = std::to_string(id);
    run("INSERT INTO events (id, payload, made, due) VALUES (" + number + ", '" + number + "', " +
        made + ", " + due + ")");
  }
  static OptionList mapping(const std::string& zone) {
    OptionList out = {{"format", "mapped"},       {"table", "events"},
                      {"idColumn", "id"},         {"createdColumn", "made"},
                      {"availableColumn", "due"}, {"sentColumn", "done"}};
    if (!zone.empty()) out.emplace_back("timeZone", zone);
    return out;
  }
};

TEST_P(LocalTimesDb, AreDueInTheirZoneEastAndWestOfGreenwich) {
  using std::chrono::minutes;
  create();
  for (const auto& [name, offset] :
       {std::pair{"+05:30", minutes(330)}, {"-08:00", minutes(-480)}}) {
    const WallTime now = clock->wall();
    insert(1, local(now, offset), local(now + minutes(10), offset));
    insert(2, local(now, offset), local(now - minutes(10), offset));
    bodies.clear();
    start(mapping(name));
    ASSERT_TRUE(becomes("SELECT count(done) FROM events WHERE id = 2", 1)) << name;
    stop();
    EXPECT_EQ(bodies, Texts{"2"}) << name;
    const minutes written = sqlite() ? minutes(0) : offset;  // there the text ends in Z
    const WallTime done = to_moment(run("SELECT max(done) FROM events").rows.at(0)[0]).value();
    EXPECT_LT(std::chrono::abs(done - written - now), minutes(10)) << name;
    run("DELETE FROM events");
  }
}

TEST_P(LocalTimesDb, FollowTheSummerTimeOfANamedZone) {
  create();
  insert(1, "'2024-01-15 12:00:00'", "NULL");
  insert(2, "'2024-07-15 12:00:00'", "NULL");
  start(mapping(sqlserver() ? "W. Europe Standard Time" : "Europe/Berlin"));
  ASSERT_TRUE(wait_for(2));
  Texts created;
  for (const Exchange& event : seen)
    created.push_back(
        to_iso8601(to_moment(*event.message.headers.find("outbox.createdAt")).value()));
  EXPECT_EQ(created, (Texts{"2024-01-15T11:00:00.000Z", "2024-07-15T10:00:00.000Z"}));
}

TEST_P(LocalTimesDb, AnUnknownZoneStopsTheStart) {
  create();
  EXPECT_EQ(refusal(mapping("Europe/Nowhere")).what,
            "timeZone: the database does not know the zone Europe/Nowhere");
  for (const char* zone : {"UTC+2", "CET", "+2", "Europe/Berlin'", ""})
    EXPECT_FALSE(checked_zone(zone)) << zone;
}

TEST_P(LocalTimesDb, ARowFromTheFutureIsWarnedOfUnlessTheZoneIsNamed) {
  create();
  const auto warns = [&](const std::string& zone) {
    harness.captured.lines.clear();
    start(mapping(zone));
    stop();
    return harness.captured.contains("times without a zone (due, made, done)");
  };
  insert(1, local(clock->wall(), {}), "NULL");
  EXPECT_FALSE(warns(""));
  insert(2, local(clock->wall(), std::chrono::hours(1)), "NULL");
  EXPECT_TRUE(warns(""));
  EXPECT_FALSE(warns("UTC"));
}

TEST_P(LocalTimesDb, ADatabaseInAnotherZoneIsWarnedOf) {
  if (sqlite() || sqlserver()) GTEST_SKIP() << "its sessions have no zone";
  create();
  start(mapping("UTC"));  // creates the relay's tables
  clients_zone = "Europe/Berlin";
  const std::shared_ptr<sql::Database> local_database = connect();
  const OutboxOptions options = read(mapping(""));
  const auto found = harness.run(verify(*local_database, shape_of(options), options.sent, {}));
  ASSERT_TRUE(found);
  const Finding& warning = found->at(1);
  EXPECT_EQ(warning.level, Finding::Level::warning);
  EXPECT_EQ(warning.what,
            "table events has times without a zone (due, made, done), which count as UTC, but the "
            "database's zone is Europe/Berlin: events can be sent hours late or early");
  EXPECT_NE(warning.advice.find("timeZone=Europe/Berlin"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(Dialects, LocalTimesDb, ::testing::ValuesIn(testing::all_dialects()),
                         testing::dialect_name);

}  // namespace
}  // namespace drom::outbox
