#include "rt/gate.hpp"

#include <gtest/gtest.h>

#include <boost/asio/post.hpp>

#include "rt/task_group.hpp"
#include "support/harness.hpp"

namespace drom {
namespace {

class Gates : public ::testing::Test {
 protected:
  // Notes `name` when it has a permit, or '-' after the timeout.
  async<> pass(char name, milliseconds timeout = milliseconds::max()) {
    const Gate::Permit permit = co_await gate->acquire(timeout);
    order += permit ? name : '-';
  }

  testing::Harness harness;
  std::shared_ptr<Gate> gate = std::make_shared<Gate>(harness.clock());
  std::string order;
};

TEST_F(Gates, ANewcomerDoesNotOvertakeAWaiterThatHasNotRunYet) {
  Gate::Permit held = harness.run(gate->acquire());
  harness.spawn(pass('a'));
  harness.spawn(pass('b'));
  harness.settle();
  harness.spawn(pass('c'));
  held.release();
  EXPECT_FALSE(gate->try_enter());
  harness.settle();
  EXPECT_EQ(order, "abc");
}

TEST_F(Gates, AWaiterThatTimesOutReturnsNoPermit) {
  Gate::Permit held = harness.run(gate->acquire());
  harness.spawn(pass('a', milliseconds(5)));
  harness.spawn(pass('b'));
  harness.advance(milliseconds(10));
  EXPECT_EQ(order, "-");
  held.release();
  harness.settle();
  EXPECT_EQ(order, "-b");
  EXPECT_EQ(gate->taken(), 0U);
}

TEST_F(Gates, AWaiterThatIsCancelledAsThePermitComesFreeLosesNothing) {
  for (const bool released_first : {false, true}) {
    order.clear();
    Gate::Permit held = harness.run(gate->acquire());
    TaskGroup cancelled(harness.io(), harness.clock(), harness.log());
    cancelled.spawn("a", pass('a'));
    harness.spawn(pass('b'));
    harness.settle();
    boost::asio::post(harness.io(), [&] {
      if (released_first) held.release();
      cancelled.cancel();
      held.release();
    });
    harness.settle();
    EXPECT_TRUE(order.ends_with('b')) << order;
    EXPECT_EQ(gate->taken() + gate->waiting(), 0U);
  }
}

TEST_F(Gates, PlacesThatShareAnAlarmBecomeTheFirstInOrder) {
  const std::unique_ptr<Alarm> alarm = harness.clock().make_alarm();
  std::optional<Gate::Place> one(std::in_place, *gate, *alarm);
  const Gate::Place two(*gate, *alarm);
  EXPECT_TRUE(one->first());
  EXPECT_FALSE(two.first());
  one.reset();
  EXPECT_TRUE(two.first());
  EXPECT_TRUE(harness.run(alarm->wait(milliseconds(1))));
}

}  // namespace
}  // namespace drom
