// Runs a KeyedWindow between a source that redelivers and workers that end items in any order, from
// a seed: first with failures, then without until all items are done.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <utility>

#include "machines/keyed_window.hpp"
#include "support/dice.hpp"

namespace drom::keyed_window_sim {
namespace {

struct Item {
  size_t id = 0;
  std::string key;
  const std::string& ordered_by() const { return key; }
};

// Planted around the calls of the window; the checks must find each.
enum class Bug : uint8_t {
  none,
  key_freed_early,
  released_dropped,
  counted_twice,
  settled_twice,
  failure_ignored
};

class Simulation {
 public:
  Simulation(uint64_t seed, Bug bug) : dice_{seed}, bug_(bug) {
    rules_ = {.in_flight_max = between(1, 16),
              .poll_max = between(1, 8),
              .together_max = between(1, 8),
              .keyed = dice_.chance(80),
              .pipelined = dice_.chance(50)};
    rules_.keyless_in_turn = !rules_.pipelined && seed % 2 == 0;
    window_ = KeyedWindow<Item>(rules_);
    const size_t keys = between(1, 8);
    for (size_t id = 0; id < kItems; ++id)
      rows_.push_back({{id, std::string(between(0, keys), 'k')}});
  }

  // The first invariant that is broken, or "".
  std::string run() {
    for (int step = 0; broken_.empty() && count(State::gone) < kItems; ++step) {
      switch (dice_.between(0, 3)) {
        case 0: poll(); break;
        case 1: begin(); break;
        case 2: end(step < kFaultySteps && dice_.chance(20)); break;
        default: settle();
      }
      check_state();
      check(step < kStepsMax, "no progress");
    }
    return broken_;
  }

 private:
  static constexpr size_t kItems = 40;
  static constexpr int kFaultySteps = 150;
  static constexpr int kStepsMax = 5000;

  // Settling turns `done` into `gone`, and `undone` into `at_source`.
  enum class State : uint8_t { at_source, queued, running, done, undone, gone };
  struct Row {
    Item item;
    State state = State::at_source;
  };

  size_t between(size_t low, size_t high) { return low + dice_.next() % (high - low + 1); }
  void check(bool holds, const char* otherwise) {
    if (!holds && broken_.empty()) broken_ = otherwise;
  }
  size_t count(State state) { return counts_[state]; }
  size_t in_flight() { return kItems - count(State::at_source) - count(State::gone); }
  void change(const Item& item, State from, State to) {
    check(std::exchange(rows_[item.id].state, to) == from, "an item begins or ends twice");
    --counts_[from];
    ++counts_[to];
  }
  // Whether an earlier item of the same key is in one of these states.
  bool behind(const Item& item, std::initializer_list<State> states) const {
    if (!rules_.keyed || item.key.empty()) return false;
    for (size_t id = 0; id < item.id; ++id)
      for (const State state : states)
        if (rows_[id].state == state && rows_[id].item.key == item.key) return true;
    return false;
  }

  // Items without a key that take turns are ordered by their polls, since a failed one comes again.
  bool waits_for_turn(const Item& item) const {
    return rules_.keyless_in_turn && item.key.empty() && keyless_.front() != item.id;
  }

  void poll() {
    const bool begins_first = rules_.pipelined && window_.has_next();
    if (!window_.can_poll())
      return check(begins_first || in_flight() == rules_.in_flight_max, "the window stays unused");
    check(!begins_first, "a poll overtakes a ready group");
    check(window_.wanted() > 0 && window_.wanted() <= rules_.poll_max, "a poll of a wrong size");
    const size_t most = between(0, window_.wanted());
    std::vector<Item> items;
    for (const auto& [item, state] : rows_) {
      if (items.size() == most) break;
      if (state != State::at_source || behind(item, {State::at_source, State::undone})) continue;
      change(item, State::at_source, State::queued);
      items.push_back(item);
      if (item.key.empty()) keyless_.push_back(item.id);
    }
    window_.polled(items.size() * (bug_ == Bug::counted_twice ? 2 : 1));
    const size_t before = groups();
    const size_t added = window_.enqueue(std::move(items));
    check(groups() == before + added, "a wrong number of workers is woken");
  }

  size_t groups() const {
    size_t out = 0;
    for (KeyedWindow<Item> copy = window_; copy.has_next(); copy.next()) ++out;
    return out;
  }

  void begin() {
    if (!window_.has_next()) return;
    const std::vector<Item> group = window_.next();
    const size_t most = rules_.pipelined ? std::max(rules_.poll_max, rules_.together_max) : 1;
    check(!group.empty() && group.size() <= most, "a group of a wrong size");
    for (const Item& item : group) {
      check(!behind(item, {State::running}), "two of a key run at once");
      check(!behind(item, {State::queued}), "a key is out of order");
      check(!behind(item, {State::undone, State::at_source}), "an undone item is overtaken");
      check(!waits_for_turn(item), "an item without a key is out of turn");
      change(item, State::queued, State::running);
      running_.push_back(item);
      if (bug_ == Bug::key_freed_early) window_.done(item);
    }
  }

  void end(bool fails) {
    if (running_.empty()) return;
    std::swap(running_[between(0, running_.size() - 1)], running_.back());
    const Item item = running_.back();
    running_.pop_back();
    change(item, State::running, fails ? State::undone : State::done);
    std::erase(keyless_, item.id);
    if (bug_ == Bug::key_freed_early) return;
    if (!fails || bug_ == Bug::failure_ignored) return window_.done(item);
    for (const Item& later : window_.undone(item)) {
      check(behind(later, {State::undone}), "an item is released without a reason");
      if (bug_ != Bug::released_dropped) change(later, State::queued, State::undone);
    }
  }

  void settle() {
    const size_t ended = count(State::done) + count(State::undone);
    for (const auto& [item, state] : rows_) {
      if (state == State::done) change(item, state, State::gone);
      if (state == State::undone) change(item, state, State::at_source);
    }
    window_.settled(bug_ == Bug::settled_twice ? std::min(2 * ended, window_.in_flight()) : ended);
  }

  void check_state() {
    check(in_flight() <= rules_.in_flight_max, "too many in flight");
    if (window_.has_next()) return;
    for (const auto& [item, state] : rows_)
      check(state != State::queued || behind(item, {State::running}) || waits_for_turn(item),
            "an item waits for nothing");
  }

  Dice dice_;
  Bug bug_;
  WindowRules rules_;
  KeyedWindow<Item> window_;
  std::vector<Row> rows_;  // by id
  std::map<State, size_t> counts_{{State::at_source, kItems}};
  std::vector<Item> running_;
  std::vector<size_t> keyless_;  // queued or running
  std::string broken_;
};

TEST(KeyedWindowSim, KeepsItsInvariants) {
  for (uint64_t seed = 1; seed <= 300; ++seed)
    ASSERT_EQ(Simulation(seed, Bug::none).run(), "") << "seed " << seed;
}

TEST(KeyedWindowSim, FindsEachPlantedBug) {
  const std::pair<Bug, std::string> bugs[] = {
      {Bug::key_freed_early, "two of a key run at once"},
      {Bug::released_dropped, "an item waits for nothing"},
      {Bug::counted_twice, "the window stays unused"},
      {Bug::settled_twice, "too many in flight"},
      {Bug::failure_ignored, "an undone item is overtaken"}};
  for (const auto& [bug, finding] : bugs) {
    std::set<std::string> found;
    for (uint64_t seed = 1; seed <= 20; ++seed) found.insert(Simulation(seed, bug).run());
    EXPECT_TRUE(found.contains(finding)) << finding;
  }
}

TEST(KeyedWindow, HoldsFewLargeItems) {
  KeyedWindow<Item> window(
      {.in_flight_max = 100, .poll_max = 10, .any_size_max = 2, .bytes_max = 1000});
  window.polled(1, 5000);
  EXPECT_EQ(window.wanted(), 1u);
  window.polled(1, 1);
  EXPECT_FALSE(window.can_poll());
  window.settled(2);
  window.polled(10, 999);
  EXPECT_EQ(window.wanted(), 10u);
}

TEST(KeyedWindow, PassesAPipelinedPollOfDistinctKeysOnInItsOwnMemory) {
  KeyedWindow<Item> window({.in_flight_max = 8, .keyed = true, .pipelined = true});
  std::vector<Item> items = {{0, "a"}, {1, "b"}, {2, ""}};
  const Item* const memory = items.data();
  window.enqueue(std::move(items));
  const std::vector<Item> group = window.next();
  EXPECT_EQ(group.size(), 3u);
  EXPECT_EQ(group.data(), memory);
}

}  // namespace
}  // namespace drom::keyed_window_sim
