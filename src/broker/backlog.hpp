// The entries that a source has fetched and not finished. Failed ones wait here and not at the
// broker, and later entries of their key wait behind them. Pure.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "drom/base/time.hpp"

namespace drom::broker {

class Backlog {
 public:
  // Numbers rise in the order of the queue. An empty key asks for no order, but no later entry passes
  // one that `leads`.
  void add(uint64_t number, std::string key, SteadyTime due = {}, bool leads = false) {
    waiting_.emplace_hint(waiting_.end(), number, Waiting{std::move(key), due, leads});
  }

  void bring_forward(uint64_t number) {
    if (const auto at = waiting_.find(number); at != waiting_.end()) at->second.due = {};
  }
  size_t size() const { return waiting_.size(); }
  // The entries that the last take() has passed over: they are not due, or their key is busy.
  size_t passed_over() const { return passed_over_; }

  struct Taken {
    std::vector<uint64_t> numbers;
    SteadyTime next_due = SteadyTime::max();
  };
  // The route loop keeps order only within one poll, so a key is in one poll at a time.
  Taken take(size_t max, SteadyTime now) {
    Taken out;
    std::unordered_set<std::string_view> delayed;
    ++poll_;
    passed_over_ = 0;
    for (auto at = waiting_.begin(); at != waiting_.end() && out.numbers.size() < max;) {
      const auto& [key, due, leads] = at->second;
      if (due > now) {
        out.next_due = std::min(out.next_due, due);
        if (leads) break;
        delayed.insert(key);
      } else if (key.empty() || (!delayed.contains(key) && enter(key))) {
        out.numbers.push_back(at->first);
        at = waiting_.erase(at);
        continue;
      }
      ++passed_over_;
      ++at;
    }
    return out;
  }

  // Takes entries to probe a failing target, one of a key: untried ones first, then those that have
  // been due longest. In the order of the queue, a few bad entries would be the only probes.
  Taken take_probes(size_t max, SteadyTime now) {
    Taken out;
    std::vector<std::pair<SteadyTime, uint64_t>> ready;
    std::unordered_set<std::string_view> seen;
    for (const auto& [number, one] : waiting_) {
      if (!one.key.empty() && (!seen.insert(one.key).second || running_.contains(one.key)))
        continue;
      if (one.due > now)
        out.next_due = std::min(out.next_due, one.due);
      else
        ready.emplace_back(one.due, number);
      if (one.leads) break;
    }
    std::ranges::sort(ready);
    ready.resize(std::min(ready.size(), max));
    ++poll_;
    for (const auto& [due, number] : ready) {
      const auto taken = waiting_.extract(number);
      if (!taken.mapped().key.empty()) enter(taken.mapped().key);
      out.numbers.push_back(number);
    }
    return out;
  }

  // A taken entry has left the route. To repeat it, add() it again under its number.
  void leave(const std::string& key) {
    const auto at = running_.find(key);
    if (at != running_.end() && --at->second.count == 0) running_.erase(at);
  }

 private:
  struct Waiting {
    std::string key;
    SteadyTime due;
    bool leads;
  };
  struct Running {
    uint64_t poll = 0;
    size_t count = 0;
  };

  bool enter(const std::string& key) {
    Running& running = running_.try_emplace(key, Running{poll_, 0}).first->second;
    if (running.poll == poll_) ++running.count;
    return running.poll == poll_;
  }

  std::map<uint64_t, Waiting> waiting_;
  std::unordered_map<std::string, Running> running_;
  uint64_t poll_ = 0;
  size_t passed_over_ = 0;
};

}  // namespace drom::broker
