#include "net/stream/deadline.hpp"

#include <gtest/gtest.h>

#include "support/harness.hpp"

namespace drom::http {
namespace {

using std::chrono::seconds;

class PatienceTest : public ::testing::Test {
 protected:
  ~PatienceTest() override {
    deadline.reset();
    harness.settle();  // the sweep ends with the last deadline
  }
  // Whether it is over at the end of that time.
  bool over_after(milliseconds time) {
    harness.advance(time);
    return over;
  }

  drom::testing::Harness harness;
  Sweep sweep{harness.io(), harness.clock(), milliseconds(50)};
  bool over = false;
  std::optional<Deadline> deadline{std::in_place, sweep, [this] { over = true; }};
  Patience patience{*deadline};
};

TEST_F(PatienceTest, BeginsAnewWhenManySmallPiecesHaveMoved) {
  patience.begin(seconds(2), milliseconds::max());
  for (int i = 0; i < 20; ++i) {
    for (int piece = 0; piece < 4; ++piece) patience.moved(16 * 1024);
    EXPECT_FALSE(over_after(seconds(1)));
  }
  patience.moved(1000);
  EXPECT_TRUE(over_after(seconds(2)));
}

TEST_F(PatienceTest, DoesNotRunWhileAnybodyHoldsIt) {
  patience.begin(seconds(2), milliseconds::max());
  patience.hold();
  patience.hold();
  EXPECT_FALSE(over_after(seconds(10)));
  patience.go_on();
  EXPECT_FALSE(over_after(seconds(10)));
  patience.go_on();
  EXPECT_FALSE(over_after(seconds(1)));
  EXPECT_TRUE(over_after(seconds(2)));
}

TEST_F(PatienceTest, EndsWithTheTotalTimeWhateverMoves) {
  patience.begin(seconds(2), seconds(5));
  patience.hold();
  EXPECT_FALSE(over_after(seconds(4)));
  patience.moved(100'000);
  EXPECT_TRUE(over_after(seconds(2)));
}

}  // namespace
}  // namespace drom::http
