#include "base/moment.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

using std::chrono::hours;
using std::chrono::seconds;

const WallTime kNow{seconds(1'798'000'000)};  // 2026-12-23T04:26:40Z

int64_t wait_s(const Value& value) {
  const Result<milliseconds> wait = time_until(value, kNow);
  EXPECT_TRUE(wait.ok()) << (wait ? "" : wait.error().message());
  return wait ? wait->count() / 1000 : -1;
}

std::string complaint(const Value& value) {
  const Result<milliseconds> wait = time_until(value, kNow);
  EXPECT_FALSE(wait.ok()) << value.to_text();
  return wait ? "" : wait.error().message();
}

TEST(TimeUntil, DurationsAreDurations) {
  EXPECT_EQ(wait_s("30m"), 1800);
  EXPECT_EQ(wait_s("1m30s"), 90);
  EXPECT_EQ(wait_s("PT2H"), 7200);
  EXPECT_EQ(*time_until("P1DT1M1.5S", kNow), milliseconds(86'461'500));
  for (const char* text : {"P", "PT", "P1M", "P1H", "PT1.5H", "PT5"})
    EXPECT_NE(complaint(text), "");
  EXPECT_EQ(wait_s(5000), 5);
  EXPECT_EQ(wait_s("5000"), 5);
  EXPECT_EQ(wait_s(Bytes::received(Bytes(std::string("5s")))), 5);
  EXPECT_EQ(wait_s(int64_t{30} * 86'400'000), 30 * 86'400);
  EXPECT_EQ(wait_s(int64_t{21} * 86'400'000), 21 * 86'400) << "as seconds this is next summer";
  EXPECT_EQ(wait_s(-5000), -5);
}

TEST(TimeUntil, MomentsAreMoments) {
  EXPECT_EQ(wait_s(kNow + hours(1)), 3600);
  EXPECT_EQ(wait_s("2026-12-23T05:26:40Z"), 3600);
  EXPECT_EQ(wait_s("2026-12-23T06:26:40+01:00"), 3600);
  EXPECT_EQ(wait_s("2026-12-23 05:26:40"), 3600);
  EXPECT_EQ(wait_s("2026-12-23"), -(4 * 3600 + 26 * 60 + 40));
  EXPECT_EQ(wait_s(int64_t{1'798'003'600'000}), 3600);
  EXPECT_EQ(wait_s("1798003600000"), 3600);
  EXPECT_EQ(wait_s(Value(1'798'003'600'000.0)), 3600);
  EXPECT_EQ(wait_s(int64_t{1'797'996'400'000}), -3600);
}

TEST(TimeUntil, SecondsSince1970AreNotTakenForWeeks) {
  const std::string text = complaint(1'798'003'600);
  EXPECT_NE(text.find("20d"), std::string::npos) << text;
  EXPECT_NE(text.find("2026-12-23T05:26:40"), std::string::npos) << text;
  EXPECT_NE(complaint("1798003601"), "");
}

TEST(TimeUntil, SaysWhatItCannotRead) {
  for (const char* text : {"", "tomorrow", "5 minutes", "2026-13-01", "12/24/2026", "1798003600.5"})
    EXPECT_NE(complaint(text).find("'" + std::string(text) + "'"), std::string::npos);
  EXPECT_NE(complaint(Value(List{Value(1)})), "");
  EXPECT_NE(complaint(int64_t{1'798'003'600'000'000}), "") << "microseconds";
  EXPECT_LT(complaint(std::string(10'000, 'x')).size(), 250u);
}

TEST(ToMoment, TakesTextsAndBothNumbersSince1970) {
  EXPECT_EQ(*to_moment("2026-12-23T04:26:40Z"), kNow);
  EXPECT_EQ(*to_moment(kNow), kNow);
  EXPECT_EQ(*to_moment(1'798'000'000), kNow);
  EXPECT_EQ(*to_moment("1798000000000"), kNow);
  for (const char* text : {"", "5s", "-1", "1798000000000000"})
    EXPECT_FALSE(to_moment(text)) << text;
}

}  // namespace
}  // namespace drom
