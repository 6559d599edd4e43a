#include "expr/cron.hpp"

#include "connectors/cron/run_record.hpp"
#include "support/sql_fixture.hpp"

namespace drom::testing {
namespace {

// The next two runs in UTC, to the minute.
std::string runs(const char* text, const std::string& after, const char* zone = "UTC") {
  const Result<expr::Cron> cron = expr::Cron::parse(text, zone);
  if (!cron) return cron.error().what;
  const auto shown = [](auto time) { return time ? to_iso8601(*time).substr(0, 16) : "never"; };
  const auto first = cron->next(*parse_iso8601(after + ":00Z"));
  return shown(first) + " " + shown(first ? cron->next(*first) : first);
}

TEST(Cron, ReadsCrontabQuartzAndSpring) {
  const std::pair<const char*, const char*> cases[] = {
      {"0 6 * * 1", "2024-06-03T06:00 2024-06-10T06:00"},
      {"0 0 6 * * 1", "2024-06-03T06:00 2024-06-10T06:00"},
      {"0 6 ? * 1", "2024-06-02T06:00 2024-06-09T06:00"},
      {"0 6 * * 7", "2024-06-02T06:00 2024-06-09T06:00"},
      {"0+0+6+?+*+sat-sun", "2024-06-01T06:00 2024-06-02T06:00"},
      {"0 0 13 * 5", "2024-06-07T00:00 2024-06-13T00:00"},
      {"0 0 0 13 * 5", "2024-09-13T00:00 2024-12-13T00:00"},
      {"5/40 * * * ?", "2024-06-01T00:05 2024-06-01T00:45"},
      {"0 22-2/3 * * *", "2024-06-01T01:00 2024-06-01T22:00"},
      {"0 0 * L * *", "2024-06-30T00:00 2024-06-30T01:00"},
      {"0 0 1 L-30 * ?", "2024-07-01T01:00 2024-08-01T01:00"},
      {"0 0 0 LW * ?", "2024-06-28T00:00 2024-07-31T00:00"},
      {"0 0 0 1W * ?", "2024-06-03T00:00 2024-07-01T00:00"},
      {"0 0 0 31W * ?", "2024-07-31T00:00 2024-08-30T00:00"},
      {"0 0 0 ? * 6L", "2024-06-28T00:00 2024-07-26T00:00"},
      {"0 0 0 ? * MON#5", "2024-07-29T00:00 2024-09-30T00:00"},
      {"0 0 29 FEB *", "2028-02-29T00:00 2032-02-29T00:00"},
      {"0 0 0 1 1 ? 2030", "2030-01-01T00:00 never"},
      {"@monthly", "2024-07-01T00:00 2024-08-01T00:00"}};
  for (const auto& [text, expected] : cases)
    EXPECT_EQ(runs(text, "2024-06-01T00:00"), expected) << text;
  EXPECT_EQ(runs("0 * * * 1-5", "2016-02-29T11:00"), "2016-02-29T12:00 2016-02-29T13:00");
}

TEST(Cron, StepsThroughTheWeekAsEachDialectDoes) {
  // 1 June 2024 is a Saturday.
  const std::pair<const char*, const char*> cases[] = {
      {"0 6 * * */2", "2024-06-01T06:00 2024-06-02T06:00"},
      {"0 0 6 ? * */2", "2024-06-01T06:00 2024-06-02T06:00"},
      {"0 0 6 * * */2", "2024-06-02T06:00 2024-06-03T06:00"},
      {"0 0 6 * * MON/2", "2024-06-02T06:00 2024-06-03T06:00"},
      {"0 0 6 * * SUN/2", "2024-06-02T06:00 2024-06-09T06:00"},
      {"0 0 6 * * SUN-TUE/2", "2024-06-02T06:00 2024-06-04T06:00"},
      {"0 0 6 ? * 2/2", "2024-06-03T06:00 2024-06-05T06:00"},
      {"0 0 6 ? * MON/2", "2024-06-03T06:00 2024-06-10T06:00"},
      {"0 0 6 ? * MON-FRI/2", "2024-06-03T06:00 2024-06-04T06:00"}};
  for (const auto& [text, expected] : cases)
    EXPECT_EQ(runs(text, "2024-06-01T00:00"), expected) << text;
  EXPECT_TRUE(expr::Cron::parse("0 0 6 1 JAN/3 ?", "UTC")->ignores_a_step());
  EXPECT_FALSE(expr::Cron::parse("0 0 6 1 1/3 ?", "UTC")->ignores_a_step());
}

TEST(Cron, RunsASkippedTimeAtTheClockChange) {
  EXPECT_EQ(runs("0,30 2 * * *", "2022-03-26T12:00", "Europe/Zurich"),
            "2022-03-27T01:00 2022-03-28T00:00");
  EXPECT_EQ(runs("15 2 * * 0", "2021-03-07T14:15", "America/Winnipeg"),
            "2021-03-14T08:00 2021-03-21T07:15");
  EXPECT_EQ(runs("0 0 */2 * * ?", "2025-04-24T20:00", "Africa/Cairo"),
            "2025-04-24T22:00 2025-04-24T23:00");
}

TEST(Cron, RunsARepeatedTimeOnceUnlessItRunsAllDay) {
  EXPECT_EQ(runs("30 2 * * *", "2022-10-29T12:00", "Europe/Zurich"),
            "2022-10-30T00:30 2022-10-31T01:30");
  EXPECT_EQ(runs("30 2 * * *", "2022-10-30T01:10", "Europe/Zurich"),
            "2022-10-31T01:30 2022-11-01T01:30");
  EXPECT_EQ(runs("0 2 25 10 *", "2020-01-01T00:00", "Europe/Rome"),
            "2020-10-25T00:00 2021-10-25T00:00");
  EXPECT_EQ(runs("30 * * * *", "2022-10-30T00:00", "Europe/Zurich"),
            "2022-10-30T00:30 2022-10-30T01:30");
}

TEST(Cron, KeepsTheLocalTimeOverShortAndLongDays) {
  EXPECT_EQ(runs("0 5 0 * * *", "2019-10-26T22:00", "Europe/Paris"),
            "2019-10-26T22:05 2019-10-27T23:05");
  EXPECT_EQ(runs("0 12 * * 0", "2022-03-24T11:00", "Europe/Berlin"),
            "2022-03-27T10:00 2022-04-03T10:00");
}

TEST(Cron, NamesWhatIsWrong) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "0 fields"},
      {"60 * * * *", "minute must be from 0 to 59, not '60'"},
      {"*/0 * * * *", "step must be from 1"},
      {"*/90 * * * *", "to 60, not '90'"},
      {"1,,2 * * * *", "not ''"},
      {"0 0 0 ? * 0", "from 1 to 7"},
      {"0 0 0 ? * 2#6", "after #"},
      {"0 0 30 2 *", "no date matches"},
      {"0 0 0 * * ? 2030-2020", "backwards"}};
  for (const auto& [text, part] : cases)
    EXPECT_NE(runs(text, "2024-06-01T00:00").find(part), std::string::npos) << text;
  EXPECT_EQ(runs("@daily", "", "Europe/Pari"), "there is no time zone 'Europe/Pari'");
}

using SharedRun = SqlTest;

TEST_P(SharedRun, HasOneOwnerUntilItEndsOrIsAbandoned) {
  using enum cron::RunRecord::State;
  const milliseconds hour = std::chrono::hours(1);
  const WallTime start(milliseconds(1'700'000'000'000)), first = start + hour;
  cron::RunRecord a(*database, "cron:x", "a"), b(*connect(), "cron:x", "b");
  ASSERT_TRUE(harness.run(a.prepare(start)).ok());
  ASSERT_TRUE(harness.run(b.prepare(first)).ok());
  const auto seen = *harness.run(b.read());
  EXPECT_EQ(seen.time, start);

  EXPECT_TRUE(*harness.run(a.claim(seen, first, hour)));
  EXPECT_FALSE(*harness.run(b.claim(seen, first, hour)));
  EXPECT_EQ(harness.run(b.read())->state, running);
  EXPECT_FALSE(*harness.run(b.claim({first, abandoned}, first, hour)));
  EXPECT_FALSE(*harness.run(b.claim({first, ended}, first + hour, hour)));

  EXPECT_TRUE(*harness.run(a.renew(first, -hour)));
  EXPECT_EQ(harness.run(b.read())->state, abandoned);
  EXPECT_TRUE(*harness.run(b.claim({first, abandoned}, first, hour)));
  EXPECT_FALSE(*harness.run(a.renew(first, hour)));
  EXPECT_FALSE(*harness.run(a.end(first)));

  EXPECT_TRUE(*harness.run(b.renew(first, -hour)));
  EXPECT_TRUE(*harness.run(b.end(first)));
  EXPECT_FALSE(*harness.run(a.claim(seen, first, hour)));
  EXPECT_FALSE(*harness.run(a.claim({first, abandoned}, first, hour)));
  EXPECT_TRUE(*harness.run(a.claim(*harness.run(a.read()), first + hour, hour)));
}

INSTANTIATE_TEST_SUITE_P(Dialects, SharedRun, ::testing::ValuesIn(all_dialects()), dialect_name);

}  // namespace
}  // namespace drom::testing
