// The latest run of a schedule that several processes share: one row of drom_lease. Its token is
// the scheduled time in milliseconds, and it has an owner until the run has ended. The database's
// clock decides expiry. Event loop thread.
#pragma once

#include "drom/rt/clock.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/lease/rows.hpp"

namespace drom::cron {

class RunRecord {
 public:
  enum class State : uint8_t { ended, running, abandoned };
  struct Latest {
    WallTime time;
    State state = State::ended;
  };

  // `database` outlives this object. `owner` is unique among all processes and their restarts.
  RunRecord(sql::Database& database, std::string resource, std::string owner);

  // Creates the table and the row if they are missing. A new schedule begins after `now`.
  async<Result<void>> prepare(WallTime now);
  // A missing row is not_connected: prepare() again.
  async<Result<Latest>> read();
  // read() when SQLite's write lock has been free, and `pause` later. An open transaction blocks the
  // renewal of a live owner, which renews as soon as it ends.
  async<Result<Latest>> read_after_writer(Clock& clock, milliseconds pause);
  // Begins the run of `time`, or takes over an abandoned one. False if the row has changed since.
  async<Result<bool>> claim(Latest seen, WallTime time, milliseconds lease);
  // False if another process has taken the run over. A lease of 0 abandons it.
  async<Result<bool>> renew(WallTime time, milliseconds lease);
  async<Result<bool>> end(WallTime time);

 private:
  async<Result<bool>> update(std::string text, WallTime time, List more);

  sql::Database& database_;
  const sql::Syntax& syntax_;
  sql::lease_rows::Schedule sql_;
  std::string resource_, owner_;
};

}  // namespace drom::cron
