#include <gtest/gtest.h>

#include <deque>

#include "broker/backlog.hpp"
#include "broker/key_gate.hpp"
#include "drom/rt/random.hpp"

namespace drom::broker {
namespace {

TEST(BrokerBacklog, ProbesWithUntriedEntriesFirstAndKeepsTheOrderOfAKey) {
  const SteadyTime now = SteadyTime() + milliseconds(100);
  Backlog backlog;
  backlog.add(1, "a", now - milliseconds(1));
  backlog.add(2, "b", now - milliseconds(2));
  backlog.add(3, "a");
  backlog.add(4, "c", now + milliseconds(1));
  backlog.add(5, "c");
  backlog.add(6, "");
  std::vector<uint64_t> probes;
  for (int i = 0; i < 5; ++i)
    for (const uint64_t number : backlog.take_probes(1, now).numbers) probes.push_back(number);
  EXPECT_EQ(probes, (std::vector<uint64_t>{6, 2, 1}));
  EXPECT_EQ(backlog.take_probes(1, now).next_due, now + milliseconds(1));
}

// Other consumers have some entries. Each is acknowledged there, or claimed, in any order.
TEST(BrokerKeyGate, LetsNoEntryPassAnEarlierOneOfItsKey) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Rng rng(seed);
    KeyGate gate;
    Deliveries entries;
    std::set<Position> elsewhere;
    std::map<std::string, std::set<uint64_t>> unfinished;
    for (uint64_t number = 0; number < 30; ++number) {
      const DeliveryPtr& entry = entries.emplace_back(std::make_shared<Delivery>());
      entry->id = std::to_string(number);
      entry->key = std::to_string(rng.next() % 4);
      unfinished[entry->key].insert(number);
      if (rng.next() % 3 == 0)
        gate.expect(*elsewhere.emplace(number, 0).first, entry->key);
      else
        gate.add({number, 0}, entry);
    }
    for (int step = 0; step < 100; ++step) {
      for (const DeliveryPtr& entry : gate.take(1 + rng.next() % 3)) {
        std::set<uint64_t>& rest = unfinished[entry->key];
        ASSERT_EQ(std::to_string(*rest.begin()), entry->id) << "seed " << seed;
        rest.erase(rest.begin());
      }
      if (elsewhere.empty()) continue;
      const auto place = static_cast<std::ptrdiff_t>(rng.next() % elsewhere.size());
      const Position id = elsewhere.extract(std::next(elsewhere.begin(), place)).value();
      if (rng.next() % 2 == 0)
        gate.add(id, entries[id.first]);
      else
        unfinished[entries[id.first]->key].erase(id.first);
      gate.keep_expected(elsewhere);
    }
    EXPECT_TRUE(gate.empty()) << "seed " << seed;
    for (const auto& [key, rest] : unfinished) EXPECT_TRUE(rest.empty()) << "seed " << seed;
  }
}

// Polls end in any order. As in the route loop, a failure releases the rest of its key in its poll.
TEST(BrokerBacklog, FinishesEachKeyInOrderThroughFailures) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Rng rng(seed);
    Backlog backlog;
    std::vector<std::string> keys;
    std::map<std::string, std::vector<uint64_t>> added, finished;
    std::deque<std::vector<uint64_t>> polls;
    SteadyTime now;
    for (int step = 0; step < 600; ++step, now += milliseconds(1)) {
      if (const uint64_t number = keys.size(); number < 60) {
        backlog.add(number, keys.emplace_back(std::to_string(rng.next() % 4)));
        added[keys.back()].push_back(number);
      }
      polls.push_back(backlog.take(1 + rng.next() % 5, now).numbers);
      if (polls.size() < 3) continue;
      std::swap(polls.front(), polls[rng.next() % 3]);
      std::unordered_set<std::string> undone;
      for (const uint64_t number : polls.front()) {
        const std::string& key = keys[number];
        backlog.leave(key);
        if (undone.contains(key))
          backlog.add(number, key);
        else if (rng.next() % 4 == 0)
          backlog.add(number, *undone.insert(key).first, now + milliseconds(5));
        else
          finished[key].push_back(number);
      }
      polls.pop_front();
    }
    ASSERT_EQ(finished, added) << "seed " << seed;
  }
}

}  // namespace
}  // namespace drom::broker
