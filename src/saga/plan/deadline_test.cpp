#include "saga/plan/deadline.hpp"

#include <gtest/gtest.h>

namespace drom::saga {
namespace {

TEST(SagaDeadline, SecondsSince1970AreAMoment) {
  using std::chrono::days;
  constexpr int64_t kNow = 1'798'000'000, kDay = 86'400;
  const auto left = [&](const Value& deadline) {
    return *time_left(deadline, std::nullopt, nullptr, WallTime(std::chrono::seconds(kNow)));
  };
  EXPECT_EQ(left(kNow - 2 * kDay), days(0));
  EXPECT_EQ(left(std::to_string(kNow + kDay)), days(1));
  EXPECT_EQ(left(kNow + 400 * kDay), days(400));
  EXPECT_EQ(left(21 * kDay * 1000), days(21));
  EXPECT_EQ(left("PT2H"), std::chrono::hours(2));
}

// The results are those of java.time, but for the time that occurs twice.
TEST(SagaDeadline, PeriodsFollowTheCalendarOfTheZone) {
  const expr::ZonePtr berlin = *expr::TimeZone::named("Europe/Berlin");
  const WallTime now = *parse_iso8601("2027-01-31T00:30:00+01:00");
  for (const auto& [deadline, end] : {
           std::pair("P1M", "2027-02-28T00:30:00+01:00"),
           {"P1Y1M", "2028-02-29T00:30:00+01:00"},
           {"P20Y", "2047-01-31T00:30:00+01:00"},
           {"P3M", "2027-04-30T00:30:00+02:00"},
           {"P1M1W1DT2H", "2027-03-08T02:30:00+01:00"},
           {"P60D", "2027-04-01T00:30:00+02:00"},
           {"60d", "2027-04-01T01:30:00+02:00"},
           {"2027-07-01", "2027-07-01T00:00:00+02:00"},
           {"2027-01-30T23:30:00Z/P2M", "2027-03-31T00:30:00+02:00"},
           {"2027-01-31T00:30+01:00[Europe/Paris]/P1M", "2027-02-28T00:30:00+01:00"},
           {"2027-02-28T02:30/P1M", "2027-03-28T03:30:00+02:00"},
           {"2027-10-30T02:30/P1D", "2027-10-31T02:30:00+01:00"},
       })
    EXPECT_EQ(now + *time_left(deadline, std::nullopt, berlin, now), *parse_iso8601(end))
        << deadline;
  for (const char* const bad :
       {"P", "PM", "P1X", "P1D1M", "P-1M", "P1.5M", "P4000000000Y", "x/P1M"})
    EXPECT_FALSE(time_left(bad, std::nullopt, berlin, now)) << bad;
  EXPECT_NE(time_left("P1M", std::nullopt, nullptr, now).error().hint.find("timeZone"), kNone);
}

}  // namespace
}  // namespace drom::saga
