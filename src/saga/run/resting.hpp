// Keeps a few long sagas in memory between two runs. A saga whose items each wait or are retried
// would otherwise read all its rows for each item. The table decides: a kept saga counts only while
// it has the version of its row. Event loop thread only.
#pragma once

#include <list>

#include "saga/run/messages.hpp"

namespace drom::saga {

class Resting {
 public:
  struct Saga {
    Record record;
    Messages::Cache cache;
    SteadyTime since;
  };

  static bool is_worth_it(const Record& record) {
    return !record.definition->straight && record.state.entries.size() >= kEntriesMin &&
           undecided(record.state.status) && record.runner.empty();
  }
  void put(Saga saga) {
    sagas_.push_front(std::move(saga));
    if (sagas_.size() > kSagasMax) sagas_.pop_back();
  }
  std::optional<Saga> take(const std::string& id) {
    const auto found =
        std::ranges::find(sagas_, id, [](const Saga& saga) -> auto& { return saga.record.id; });
    if (found == sagas_.end()) return std::nullopt;
    std::optional<Saga> out(std::move(*found));
    sagas_.erase(found);
    return out;
  }
  void forget_old(SteadyTime now) {
    while (!sagas_.empty() && sagas_.back().since + kAgeMax < now) sagas_.pop_back();
  }

 private:
  static constexpr size_t kEntriesMin = 32, kSagasMax = 64;
  static constexpr milliseconds kAgeMax{120'000};

  std::list<Saga> sagas_;  // the newest first
};

}  // namespace drom::saga
