// Reports which session holds a lock that blocks the relay, since such a stall produces no error.
// Database servers only: SQLite times out by itself. Event loop thread.
#pragma once

#include <optional>
#include <string>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "rt/periodic_task.hpp"

namespace drom::outbox {

// Describes the session that blocks statements on `table` and how to end it. Empty if none does.
async<std::string> lock_holder(sql::Database& database, std::string table);

// Watches the statements of one relay.
class LockWatch {
 public:
  LockWatch(sql::Database& database, Clock& clock, Log& log, std::string uri, std::string table);
  void begins();
  // Only a statement that succeeded shows that the table is free.
  void ends(bool ok);
  // Background task; runs until stop().
  async<> run();
  void stop() { task_.stop(); }
  const std::string& holder() const { return holder_; }  // set while blocked

 private:
  async<Result<milliseconds>> look();

  sql::Database& database_;
  Clock& clock_;
  Log& log_;
  std::string uri_;
  std::string table_;
  PeriodicTask task_;
  std::optional<SteadyTime> since_;  // start of the running statement
  std::string holder_;
  bool logged_ = false;  // a lock was logged, its release not yet
};

}  // namespace drom::outbox
