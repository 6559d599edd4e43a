// A saga with a random tree of waits, loops, forks and early ends gets a burst of signals. It must take
// each that it would take if they came one by one, with time for its actions in between.
#include "machines/saga_signal_order.hpp"

#include <gtest/gtest.h>

#include "support/dice.hpp"

namespace drom::saga {
namespace {

// NOLINTBEGIN(misc-no-recursion): the trees are three levels deep
class BurstSimulation {
 public:
  explicit BurstSimulation(uint64_t seed) : dice_{seed} {
    add_steps({}, 0);
    add_rule(rules_, {.kind = Kind::end});
    const size_t listener = rules_.size();
    add_rule(rules_, {.timeout = milliseconds(0), .goes_on = true, .kind = Kind::wait});
    add_event(listener, 0);
    for (int64_t left = dice_.between(2, 25); left > 0; --left)
      signals_.push_back(events_[dice_.next() % events_.size()]);
  }

  // The numbers of the signals that it takes.
  std::set<size_t> run(bool at_once, bool in_order = true) {
    state_ = {};
    stored_.clear();
    taken_.clear();
    machine().begin();
    commit();
    for (size_t next = 0; next < signals_.size(); ++next) {
      while (!at_once && move(in_order)) continue;
      stored_.push_back(next);
    }
    while (move(in_order)) continue;
    return taken_;
  }

 private:
  void add_event(size_t wait, size_t branch) {
    events_.push_back(rules_.size());
    add_rule(rules_, {.signals = 1, .kind = Kind::event, .parent = wait, .branch = branch});
  }

  void add_steps(const Rule& in, int depth) {
    for (int64_t left = dice_.between(1, 3); left > 0; --left) {
      const size_t own = rules_.size();
      const Kind kind = std::array{Kind::step, Kind::wait, Kind::loop, Kind::parallel}.at(
          dice_.next() % (depth < 2 ? 4 : 2));
      add_rule(rules_, {.acts = kind == Kind::step,
                        .kind = kind,
                        .parent = in.parent,
                        .branch = in.branch,
                        .count = 2});
      for (size_t branch = 0; kind != Kind::step && branch < (kind == Kind::loop ? 1U : 2U);
           ++branch) {
        if (kind == Kind::wait) add_event(own, branch);
        if (kind != Kind::wait) add_steps({.parent = own, .branch = branch}, depth + 1);
        if (kind == Kind::wait && dice_.chance(15))
          add_rule(rules_, {.kind = Kind::complete, .parent = own, .branch = branch});
      }
    }
  }

  Machine machine() { return {rules_, policy_, state_, milliseconds(0), true}; }

  void commit() {
    while (const std::optional<size_t> loop = machine().pending())
      machine().repeat(*loop, state_.entries[*loop].outcome < 4);
    state_.mark_saved();
  }

  // As Run does: a look for signals after each commit, and then one of the calls.
  bool move(bool in_order) {
    const bool took = look(in_order);
    const std::vector<Due> due = machine().due();
    if (!took && !due.empty()) machine().succeeded(due[dice_.next() % due.size()]);
    commit();
    return took || !due.empty();
  }

  bool look(bool in_order) {
    std::map<size_t, size_t> awaited;  // by rule
    for (const size_t step : machine().awaited()) awaited[state_.entries[step].rule] = step;
    SignalOrder order(machine());
    std::set<size_t> listed;
    const size_t before = taken_.size();
    for (const size_t number : std::vector(stored_)) {
      const size_t rule = signals_[number];
      if (!listed.insert(rule).second) continue;
      const Arrival one{awaited.contains(rule) ? awaited[rule] : kNone, rule};
      if (in_order ? !order.admits(one) : one.step == kNone) continue;
      if (machine().interrupts(one.step)) machine().interrupt();
      if (!state_.open.contains(one.step)) continue;
      machine().succeeded({Call::action, one.step});
      std::erase(stored_, number);
      taken_.insert(number);
    }
    return taken_.size() > before;
  }

  Dice dice_;
  Policy policy_;
  std::vector<Rule> rules_;
  std::vector<size_t> events_, signals_;  // rules
  State state_;
  std::vector<size_t> stored_;
  std::set<size_t> taken_;
};
// NOLINTEND(misc-no-recursion)

bool loses_a_signal(uint64_t seed, bool in_order) {
  BurstSimulation saga(seed);
  const std::set<size_t> singly = saga.run(false);
  return !std::ranges::includes(saga.run(true, in_order), singly);
}

TEST(SagaBurstSim, LosesNoSignalToALaterOne) {
  int without_the_rule = 0;
  for (uint64_t seed = 1; seed <= 2000; ++seed) {
    ASSERT_FALSE(loses_a_signal(seed, true)) << "seed " << seed;
    without_the_rule += loses_a_signal(seed, false) ? 1 : 0;
  }
  EXPECT_GT(without_the_rule, 100);
}

}  // namespace
}  // namespace drom::saga
