// Several versions of the routes on one service. Rows of drom_lease with bucket -3 say when each
// definition and each target of a block first ran, and which sagas a process leaves to others.
// Event loop thread only.
#pragma once

#include "saga/run/node.hpp"

namespace drom::saga {

class Rollout {
 public:
  explicit Rollout(Node& node) : node_(node) {}

  // For a saga of this program. Fails with `config` if these routes cannot finish it.
  Result<void> can_finish(const std::string& name, const Definition& definition) const;
  // Whether what these routes lack for it first ran after they did.
  async<Result<bool>> is_later(std::string name, DefinitionPtr definition);
  // For routes that the database has never seen. They count as the earlier version if the saga's has
  // only added to them, and a live process runs it. Waits for that process's next heartbeat.
  async<Result<bool>> joins_later(const Record& saga);
  // Decides which of these open kinds this process leaves to others.
  async<Result<void>> review(std::set<SagaKind> open);
  // Sagas of blocks have no definition, so some stand for their kind.
  void leave_block(const std::string& id);
  // Writes what is missing; needs the heartbeat. True: the database did not know these routes.
  async<Result<bool>> publish();
  // Another process leaves sagas that this one runs, and their buckets can be its own.
  bool stands_in() const { return stands_in_; }

 private:
  std::string since_row(const std::string& what) const;
  std::string blocks_row() const;
  async<Result<int64_t>> since(std::string row, SagaKind kind);
  async<Result<int64_t>> lacked_since(std::string name, DefinitionPtr definition);
  async<Result<bool>> runs_elsewhere(std::string kind);

  Node& node_;
  std::set<SagaKind> runs_;
  std::set<std::string> left_blocks_;
  std::map<std::string, int64_t> antedated_;  // by joins_later(): the time for a row
  bool stands_in_ = false;
};

// A sentence about the open sagas that each live process leaves to others; empty if there are none.
async<Result<std::string>> left_by_all(sql::Database& database, std::string service);

}  // namespace drom::saga
