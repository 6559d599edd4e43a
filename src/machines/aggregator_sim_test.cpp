// Runs the aggregator and the resequencer through random histories and judges them by plain lists.
// A planted bug distorts the rules or the calls that the machine gets.
#include "machines/aggregator.hpp"

#include <gtest/gtest.h>

#include <deque>

#include "machines/resequencer.hpp"
#include "support/dice.hpp"

namespace drom::aggregator_sim {
namespace {

enum class Bug : uint8_t { none, size_off, old_time, alarm_lost, forgets, output_lost, no_limit };
using Ids = std::vector<int>;

class Simulation {
 public:
  Simulation(uint64_t seed, Bug planted) : dice{seed}, bug(planted) {}

 protected:
  void check(bool holds, const char* finding) {
    if (!holds && broken.empty()) broken = finding;
  }
  bool strikes(Bug which) { return bug == which && dice.chance(30); }
  size_t maybe(int64_t high) {
    return dice.chance(50) ? static_cast<size_t>(dice.between(1, high)) : 0;
  }

  Dice dice;
  Bug bug;
  SteadyTime now{};
  std::string broken;
};

class Groups : public Simulation {
 public:
  using Simulation::Simulation;

  std::string run() {
    AggregatorRules given = rules_;
    if (bug == Bug::size_off) ++given.size;
    if (bug == Bug::no_limit) ++given.groups_max;
    Aggregator<Ids> machine(given);
    machine.start(now);
    for (int id = 0; id < 200 && broken.empty(); ++id) {
      now += milliseconds(1);
      if (machine.next_tick() <= now && !strikes(Bug::alarm_lost)) machine.tick(now);
      judge(machine);
      const std::string key = std::to_string(dice.between(1, 5));
      if (dice.chance(60)) arrive(machine, key, id);
      judge(machine);
      if (dice.chance(3) && machine.find(key) && open_.erase(key) > 0) machine.remove(key);
    }
    return broken;
  }

 private:
  struct Open {
    Ids ids;
    SteadyTime first, idle = SteadyTime::max();
  };

  void arrive(Aggregator<Ids>& machine, const std::string& key, int id) {
    size_t bytes = 0;
    for (const auto& [name, open] : open_) bytes += open.ids.size();
    if (strikes(Bug::forgets)) machine.reopen(key);
    auto* const group = machine.find(key);
    const bool accepted = machine.refusal(key, group, 1) == GroupRefusal::none;
    const bool closed = std::ranges::count(closed_, key) > 0;
    const bool room =
        bytes < rules_.bytes_max && (open_.contains(key) ? open_[key].ids.size() < rules_.size_max
                                                         : open_.size() < rules_.groups_max);
    check(!accepted || !closed, "a closed key is accepted");
    check(accepted == (room && !closed), "a limit is wrong");
    if (!accepted) return;
    const GroupArrival arrival{.bytes = 1, .timeout = milliseconds(maybe(30))};
    const milliseconds timeout = arrival.timeout.count() > 0 ? arrival.timeout : rules_.timeout;
    Open& open = open_.try_emplace(key, Open{{}, now}).first->second;
    open.ids.push_back(id);
    if (timeout.count() > 0) open.idle = now + timeout;
    auto& into = group ? *group : machine.open(key, {});
    if (!strikes(Bug::output_lost)) into.content.push_back(id);
    machine.add(key, into, arrival, bug == Bug::old_time ? open.first : now);
  }

  bool due(const Open& open) const {
    const milliseconds interval = rules_.interval;
    return open.ids.size() == rules_.size || now >= open.idle ||
           (rules_.age_max.count() > 0 && now >= open.first + rules_.age_max) ||
           (interval.count() > 0 &&
            now.time_since_epoch() / interval > open.first.time_since_epoch() / interval);
  }

  void judge(Aggregator<Ids>& machine) {
    for (const auto& done : std::exchange(machine.completed, {})) {
      check(done.content == open_[done.key].ids && done.size == done.content.size(),
            "wrong members");
      check(due(open_[done.key]), "too early");
      open_.erase(done.key);
      closed_.push_back(done.key);
      if (closed_.size() > rules_.closed_max) closed_.pop_front();
    }
    for (const auto& [key, open] : open_) check(!due(open), "too late");
  }

  AggregatorRules rules_{.size = maybe(5),
                         .timeout = milliseconds(maybe(20)),
                         .interval = milliseconds(maybe(40)),
                         .age_max = milliseconds(maybe(40)),
                         .closed_max = maybe(2),
                         .groups_max = 4,
                         .size_max = 5,
                         .bytes_max = 12};
  std::map<std::string, Open> open_;
  std::deque<std::string> closed_;
};

struct Number {
  int value;
  bool operator<(const Number& other) const { return value < other.value; }
  bool follows(const Number& other) const { return value == other.value + 1; }
};

class Sequence : public Simulation {
 public:
  using Simulation::Simulation;

  std::string run() {
    ResequencerRules given = rules_;
    if (bug == Bug::size_off) ++given.size;
    Resequencer<Number, int> machine(given);
    for (int turn = 0; turn < 200 && broken.empty(); ++turn) {
      now += milliseconds(1);
      const int number = turn / 3 + static_cast<int>(dice.between(0, 6));
      if (strikes(Bug::forgets)) machine.expect_again({number});
      check(machine.rejects({number}) == (rules_.stream && number < last_), "an old one passes");
      if (dice.chance(50) && !machine.full() && !machine.rejects({number})) {
        machine.add({number}, bug == Bug::old_time ? latest_ : now, [&] { return number; });
        waiting_.emplace(number, latest_ = now);
        ++arrivals_;
      }
      if (machine.next_tick() <= now && !strikes(Bug::alarm_lost)) machine.tick(now);
      if (machine.left.size() > 1 && strikes(Bug::output_lost))
        machine.left.erase(machine.left.begin());
      judge(std::exchange(machine.left, {}));
    }
    return broken;
  }

 private:
  bool due() const {
    if (waiting_.empty()) return false;
    if (!rules_.stream) return arrivals_ >= rules_.size || now >= latest_ + rules_.timeout;
    return waiting_.begin()->first == last_ + 1 || now >= waiting_.begin()->second + rules_.timeout;
  }
  void judge(const Ids& left) {
    for (const int number : left) {
      check(!waiting_.empty() && number == waiting_.begin()->first, "out of order");
      check(due(), "too early");
      waiting_.erase(last_ = number);
    }
    check(!due(), "too late");
    if (waiting_.empty()) arrivals_ = 0;
  }

  bool stream_ = dice.chance(50);
  ResequencerRules rules_{.stream = stream_,
                          .size = 2 + maybe(6),
                          .timeout = milliseconds(2 + maybe(9)),
                          .reject_old = stream_};
  std::map<int, SteadyTime> waiting_;
  SteadyTime latest_{};
  size_t arrivals_ = 0;
  int last_ = -2;
};

template <class Sim>
void simulate(const std::map<Bug, std::string>& bugs) {
  for (uint64_t seed = 1; seed <= 300; ++seed)
    ASSERT_EQ(Sim(seed, Bug::none).run(), "") << "seed " << seed;
  for (const auto& [bug, finding] : bugs) {
    std::set<std::string> found;
    for (uint64_t seed = 1; seed <= 30; ++seed) found.insert(Sim(seed, bug).run());
    EXPECT_TRUE(found.contains(finding)) << "bug " << static_cast<int>(bug);
  }
}

TEST(AggregatorSim, KeepsItsInvariantsAndFindsEachPlantedBug) {
  simulate<Groups>({{Bug::size_off, "too late"},
                    {Bug::old_time, "too early"},
                    {Bug::alarm_lost, "too late"},
                    {Bug::forgets, "a closed key is accepted"},
                    {Bug::output_lost, "wrong members"},
                    {Bug::no_limit, "a limit is wrong"}});
}

TEST(ResequencerSim, KeepsItsInvariantsAndFindsEachPlantedBug) {
  simulate<Sequence>({{Bug::size_off, "too late"},
                      {Bug::old_time, "too early"},
                      {Bug::alarm_lost, "too late"},
                      {Bug::forgets, "an old one passes"},
                      {Bug::output_lost, "out of order"}});
}

}  // namespace
}  // namespace drom::aggregator_sim
