// Remembers the latest commits of sagas, to tell an operator which of them a failover or restore
// has lost: their calls were made, and nothing else knows of them. Event loop thread only.
#pragma once

#include <deque>

#include "drom/rt/log.hpp"
#include "saga/store/store.hpp"

namespace drom::saga {

class LostCommits {
 public:
  void add(const Record& record, SteadyTime now);
  // Compares them with the table, and logs each loss once. A saga that has ended before
  // `kept_since` can have been purged.
  async<Result<void>> report(Store& store, SteadyTime kept_since, Log& log);

 private:
  struct Commit {
    std::string id, title;
    int64_t version = 0;
    Status status = Status::running;
    SteadyTime at;
  };
  std::deque<Commit> latest_;
};

}  // namespace drom::saga
