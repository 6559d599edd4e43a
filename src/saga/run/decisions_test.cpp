#include "saga/run/decisions.hpp"

#include <gtest/gtest.h>

namespace drom::saga {
namespace {

TEST(SagaDeadline, SecondsSince1970AreAMoment) {
  using std::chrono::days;
  constexpr int64_t kNow = 1'798'000'000, kDay = 86'400;
  const auto left = [&](const Value& deadline) {
    return *time_left(deadline, std::nullopt, WallTime(std::chrono::seconds(kNow)));
  };
  EXPECT_EQ(left(kNow - 2 * kDay), days(0));
  EXPECT_EQ(left(std::to_string(kNow + kDay)), days(1));
  EXPECT_EQ(left(kNow + 400 * kDay), days(400));
  EXPECT_EQ(left(21 * kDay * 1000), days(21));
  EXPECT_EQ(left("PT2H"), std::chrono::hours(2));
}

}  // namespace
}  // namespace drom::saga
