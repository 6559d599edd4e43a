#include "rt/machine_driver.hpp"

#include <gtest/gtest.h>

#include <set>

#include "support/harness.hpp"

namespace drom {
namespace {

using namespace std::chrono_literals;
using History = std::vector<std::string>;

struct Answer {};
struct Stop {};

// Makes one round trip for each delay that it is given, when that delay has passed.
struct Scheduler {
  using Event = std::variant<std::monostate, milliseconds, Answer, Stop>;
  struct Effects {
    std::variant<std::monostate, std::string> trip;
    SteadyTime wake_at = SteadyTime::max();
    bool finished = false;
  };

  Effects step(Event event, SteadyTime now) {
    if (const auto* delay = std::get_if<milliseconds>(&event)) due.insert(now + *delay);
    if (std::holds_alternative<Answer>(event)) busy = false;
    if (std::holds_alternative<Stop>(event)) stopping = true;
    Effects out;
    if (busy) return out;
    if (due.empty()) {
      out.finished = stopping;
    } else if (*due.begin() > now) {
      out.wake_at = *due.begin();
    } else {
      due.erase(due.begin());
      busy = true;
      out.trip = "trip";
    }
    return out;
  }

  std::multiset<SteadyTime> due;
  bool busy = false;
  bool stopping = false;
};

class MachineDriverTest : public ::testing::Test {
 public:
  async<> perform(MachineDriver<Scheduler>::Trip trip) {
    co_await spend_10ms(std::get<std::string>(trip));
    driver.step(Answer());
  }
  SteadyTime maintain_at() const { return maintenance; }
  async<> maintain() {
    maintenance = SteadyTime::max();
    return spend_10ms("maintenance");
  }

 protected:
  void SetUp() override { harness.spawn(run()); }
  void TearDown() override {
    EXPECT_FALSE(ended);
    driver.step(Stop());
    harness.settle();
    EXPECT_TRUE(ended);
  }
  async<> run() {
    co_await driver.run(*this);
    ended = true;
  }
  async<> spend_10ms(const std::string& what) {
    history.push_back(what + " at " + std::to_string((harness.clock().steady() - start) / 1ms));
    return harness.clock().sleep(10ms);
  }

  testing::Harness harness;
  const SteadyTime start = harness.clock().steady();
  SteadyTime maintenance = SteadyTime::max();
  History history;
  int steps = 0;
  bool ended = false;
  MachineDriver<Scheduler> driver{harness.clock(), Scheduler(), [this](const auto&) { ++steps; }};
};

TEST_F(MachineDriverTest, SleepsUntilAStepRequestsATrip) {
  harness.advance(5s);
  EXPECT_EQ(steps, 1);
  driver.step(0ms);
  harness.advance(1s);
  EXPECT_EQ(history, History{"trip at 5000"});
}

TEST_F(MachineDriverTest, AnEarlierTimerShortensTheSleep) {
  driver.step(500ms);
  harness.settle();
  driver.step(100ms);
  harness.advance(1s);
  EXPECT_EQ(history, (History{"trip at 100", "trip at 500"}));
}

TEST_F(MachineDriverTest, StepsBeforeTheStartAndDuringATripAreNotLost) {
  driver.step(0ms);
  harness.advance(5ms);
  driver.step(0ms);
  harness.advance(1s);
  EXPECT_EQ(history, (History{"trip at 0", "trip at 10"}));
}

TEST_F(MachineDriverTest, AStepDuringMaintenanceIsNotLost) {
  maintenance = start + 100ms;
  harness.advance(105ms);
  driver.step(0ms);
  harness.advance(1s);
  EXPECT_EQ(history, (History{"maintenance at 100", "trip at 110"}));
}

TEST_F(MachineDriverTest, ABusyMachineDoesNotStarveMaintenance) {
  maintenance = start + 5ms;
  driver.step(0ms);
  driver.step(0ms);
  harness.advance(1s);
  EXPECT_EQ(history, (History{"trip at 0", "maintenance at 10", "trip at 20"}));
}

}  // namespace
}  // namespace drom
