// Finds the sagas that nobody runs: due alarms in this process's buckets, the work of dead processes,
// and signals that a crash has left unnoticed. Also counts and purges. Event loop thread only.
#pragma once

#include <set>

#include "observe/samples.hpp"
#include "saga/node.hpp"

namespace drom::saga {

class Recovery {
 public:
  explicit Recovery(Node& node);

  // Prepares the tables. Fails with `config` if these routes cannot finish an open saga.
  async<Result<void>> open();
  // Call it when the targets can be called.
  async<Result<void>> start();
  async<> close();

  void read(Samples& out, const Labels& labels) const;
  std::string trouble() const { return trouble_.empty() ? node_.owner.trouble() : trouble_; }

 private:
  using Version = std::pair<std::string, int64_t>;  // of the saga with this id

  async<Result<void>> check_open_sagas();
  async<> loop();
  async<Result<void>> look();
  async<Result<void>> chores();
  async<Result<void>> purge();
  int64_t limit() const;
  void resume(const List& row);
  async<> drive(Version saga);

  Node& node_;
  std::string due_sql_;
  TaskGroup loop_;
  std::set<Version> running_;
  std::set<Version> unfit_;   // for this process; passed over, so that they block no others
  std::vector<List> census_;  // name, status, count, age, lag
  SteadyTime chores_at_{};
  std::string trouble_, last_warning_;
  bool backlog_ = false, purging_ = false, closed_ = false;
};

}  // namespace drom::saga
