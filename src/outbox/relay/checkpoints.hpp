// The lease of the one relay that reads a log, and what it writes under that lease: checkpoints, and
// the rows that they pass to the claim table. Owned by a LogSource; event loop thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "outbox/relay/log_source.hpp"
#include "outbox/table/log_sql.hpp"

namespace drom::outbox {

class Checkpoints {
 public:
  // A checkpoint of delivery.
  struct Mark {
    std::string s1 = kNothing;
    std::string s2;  // empty: none; else rows up to last_id that are visible in it, too
    int64_t last_id = 0;
    StreamPlace place;   // 0: never read from the stream
    std::string system;  // names the database cluster; empty: unknown
  };

  // All arguments outlive this object.
  Checkpoints(sql::Database& database, Log& log, const LogOptions& options,
              const LogStatements& statements);

  // False if another owner has the lease.
  async<Result<bool>> take_lease(bool load);
  // Fills in the serial and the held keys. Nothing if no checkpoint was ever written.
  async<Result<std::optional<Mark>>> load(logs::LeaseAnswer& answer);
  // Reading has been set back to the last checkpoint. `again`: although the lease is the same.
  void resumed(bool again = false) { generation_ += !std::exchange(fresh_, false) && again; }
  async<Result<void>> release();

  // One transaction: the checkpoint `mark` if the trip has one, the questions about held keys, and
  // `more`. `last` receives the result of the last statement.
  async<logs::TripAnswer> run(const LogTrip& trip, Mark mark, std::vector<sql::Command> more,
                              sql::Rows& last, Error* failure);
  // Removes old checkpoints once there are many.
  async<> trim();

  // The token that the machine sees. It changes when reading must restart at the checkpoint.
  int64_t generation() const { return generation_; }
  bool held() const { return held_; }    // as far as we know
  bool fresh() const { return fresh_; }  // this generation has not been loaded yet

  sql::Command guard() const {
    return {statements_.guard, {resource_, options_.owner, token_, identity_}};
  }
  sql::Command history_guard(int64_t token) const {
    return {statements_.same_history, {token == generation_ ? identity_ : ""}};
  }
  sql::Command mark_command(uint64_t serial, const Mark& mark) const;
  async<Result<std::unique_ptr<sql::Transaction>>> begin_guarded(std::string lock);

 private:
  List owner_params() const { return {resource_, options_.owner}; }

  sql::Database& database_;
  Log& log_;
  const LogOptions& options_;
  const LogStatements& statements_;
  std::string resource_;
  bool held_ = false;
  int64_t token_ = 0;  // in the database
  std::string identity_;
  int64_t generation_ = 0;
  bool fresh_ = false;
};

}  // namespace drom::outbox
