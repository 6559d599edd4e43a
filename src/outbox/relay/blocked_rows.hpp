// Lets reads jump over a long run of rows that wait behind a few failing keys, instead of checking
// each of them every time. For our own tables with order per key. Owned by the store; event loop
// thread.
//
// A survey finds a floor: all rows up to it that can become due soon belong to the blocked keys. A
// read can start above the floor if it leaves out these keys. Commit order is not id order, so the
// floor stays below every row that an open transaction can still commit.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "drom/rt/clock.hpp"
#include "outbox/machine/outbox_relay.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

class BlockedRows {
 public:
  struct Jump {
    int64_t floor = 0;
    std::vector<std::string> keys;
  };

  BlockedRows(sql::Database& database, Clock& clock, const TableShape& shape);

  // Reports a read that found few rows and took long. Nothing is surveyed without one.
  void read_was_slow() { wanted_ = true; }
  // Call when ids can come again.
  void forget() {
    jump_.reset();
    horizon_ = next_horizon_ = 0;
  }
  bool active() const { return wanted_ || jump_; }
  // The jump for the read of `trip`; nullopt if a blocked key is free again, or after an error.
  async<std::optional<Jump>> jump_for(const DataTrip& trip);

 private:
  async<Result<std::optional<Jump>>> survey(const ReadRequest& read);
  async<Result<void>> advance_horizon();
  async<Result<std::vector<std::string>>> column(std::string text, List params);

  sql::Database& database_;
  const Syntax& syntax_;
  Clock& clock_;
  std::string table_;
  std::string failed_keys_;  // a statement; conditions can be added
  bool wanted_ = false;
  std::optional<Jump> jump_;
  SteadyTime surveyed_at_ = SteadyTime::min();
  int64_t horizon_ = 0;            // no open transaction has a row up to this id
  int64_t next_horizon_ = 0;       // the highest id at the last survey
  std::set<std::string> writers_;  // PostgreSQL: the transactions that were writing then
};

}  // namespace drom::outbox
