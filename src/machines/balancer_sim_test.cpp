// Drives the balancer with overlapping messages and dead targets, and checks its promises. Each
// planted bug corrupts one input or output of the machine and must break the promise it aims at.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "machines/balancer.hpp"
#include "support/dice.hpp"

namespace drom::balancer_sim {
namespace {

using Order = Balancer::Order;

enum class Bug { none, shared_position, endless, early_end, forgets_good, forgets_key, skips_turn };

class Simulation {
 public:
  Simulation(uint64_t seed, Bug bug) : dice_{seed}, bug_(bug) {}

  // The promises that were broken.
  std::set<std::string> run() {
    for (int i = 0; i < 300; ++i) {
      if (open_.empty() || dice_.chance(40)) {
        begin();
      } else {
        std::swap(open_[dice_.next() % open_.size()], open_.back());
        answer();
      }
    }
    return broken_;
  }

 private:
  struct Flight {
    Balancer::Attempt attempt;
    std::vector<size_t> tried;
  };

  Balancer::Options pick_options() {
    Balancer::Options out{.targets = 1 + dice_.next() % 5,
                          .order = static_cast<Order>(dice_.next() % 5)};
    if ((out.order == Order::rotating || out.order == Order::random) && dice_.chance(40)) {
      for (size_t i = 0; i < out.targets; ++i) out.weights.push_back(dice_.next() % 4);
      ++out.weights[dice_.next() % out.targets];
    } else if (dice_.chance(60)) {
      out.failovers_max = dice_.next() % 8;
    }
    return out;
  }
  void check(bool holds, const char* promise) {
    if (!holds) broken_.insert(promise);
  }

  void begin() {
    const std::string key = std::to_string(dice_.next() % 20);
    const bool slip = dice_.chance(10);
    if (slip && bug_ == Bug::skips_turn) machine_.first(key, 0);
    const Balancer::Attempt attempt =
        machine_.first(slip && bug_ == Bug::forgets_key ? "" : key, dice_.next());
    const size_t target = attempt.target;
    open_.push_back({attempt, {target}});
    ++shares_.at(target);
    if (options_.order == Order::fixed) check(target == 0, "first target first");
    if (options_.order == Order::last_good) check(target == good_, "last good first");
    if (options_.order == Order::by_key)
      check(homes_.try_emplace(key, target).first->second == target, "one target per key");
    check_shares();
  }

  void check_shares() {
    std::vector<uint64_t> due = options_.weights;
    if (due.empty() && options_.order == Order::rotating && options_.failovers_max == 0)
      due.assign(options_.targets, 1);
    if (std::reduce(due.begin(), due.end()) != std::reduce(shares_.begin(), shares_.end())) return;
    check(shares_ == due, "exact shares");
    shares_.assign(options_.targets, 0);
  }

  void answer() {
    Flight flight = open_.back();
    open_.pop_back();
    if (dice_.chance(5)) dead_ = dice_.next();
    if ((dead_ >> flight.attempt.target & 1) == 0) {
      good_ = flight.attempt.target;
      if (bug_ != Bug::forgets_good) machine_.succeeded(flight.attempt);
      return;
    }
    if (bug_ == Bug::endless) flight.attempt.failovers = 0;
    if (bug_ == Bug::early_end) ++flight.attempt.failovers;
    std::optional<Balancer::Attempt> next = machine_.failed(flight.attempt);
    if (!next) return check(flight.tried.size() > options_.failovers_max, "all attempts used");
    if (bug_ == Bug::shared_position && options_.order == Order::rotating)
      next->target = machine_.first("", 0).target;
    check(flight.tried.size() <= options_.failovers_max, "bounded attempts");
    if (flight.tried.size() < options_.targets)
      check(std::ranges::count(flight.tried, next->target) == 0, "untried targets first");
    flight.attempt = *next;
    flight.tried.push_back(next->target);
    open_.push_back(flight);
  }

  Dice dice_;
  Bug bug_;
  Balancer::Options options_ = pick_options();
  Balancer machine_{options_};
  uint64_t dead_ = dice_.next();  // one bit per target
  std::vector<uint64_t> shares_ = std::vector<uint64_t>(options_.targets);
  std::vector<Flight> open_;
  std::map<std::string, size_t> homes_;
  size_t good_ = 0;
  std::set<std::string> broken_;
};

TEST(BalancerSimulation, KeepsItsPromises) {
  for (uint64_t seed = 1; seed <= 500; ++seed)
    ASSERT_EQ(Simulation(seed, Bug::none).run(), std::set<std::string>())
        << "replay with Simulation(" << seed << ", Bug::none)";
}

TEST(BalancerSimulation, FindsEachPlantedBug) {
  const std::map<Bug, std::string> bugs = {
      {Bug::shared_position, "untried targets first"}, {Bug::endless, "bounded attempts"},
      {Bug::early_end, "all attempts used"},           {Bug::forgets_good, "last good first"},
      {Bug::forgets_key, "one target per key"},        {Bug::skips_turn, "exact shares"}};
  for (const auto& [bug, promise] : bugs) {
    bool found = false;
    for (uint64_t seed = 1; seed <= 500 && !found; ++seed)
      found = Simulation(seed, bug).run().contains(promise);
    EXPECT_TRUE(found) << promise;
  }
}

}  // namespace
}  // namespace drom::balancer_sim
