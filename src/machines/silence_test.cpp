#include "machines/silence.hpp"

#include <gtest/gtest.h>

namespace drom {
namespace {

SteadyTime moment_ms(int ms) { return SteadyTime(milliseconds(ms)); }

TEST(Silence, APeerThatWasHeardLateInTheWaitLives) {
  Silence silence;
  silence.heard(moment_ms(20'000));
  EXPECT_FALSE(silence.means_death(moment_ms(0), moment_ms(30'000)));
  silence.heard(moment_ms(31'000));
  EXPECT_TRUE(silence.means_death(moment_ms(30'000), moment_ms(60'000)));
}

TEST(Silence, ShortWaitsAddUpAndIdleTimeDoesNot) {
  Silence silence;
  EXPECT_FALSE(silence.means_death(moment_ms(9000), moment_ms(9400)));
  EXPECT_FALSE(silence.means_death(moment_ms(9400), moment_ms(9800)));
  EXPECT_TRUE(silence.means_death(moment_ms(9800), moment_ms(10'200)));
}

}  // namespace
}  // namespace drom
