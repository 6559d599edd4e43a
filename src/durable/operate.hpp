// What an operator sees in the tables of groups and timers. Safe while processes work on them.
// Event loop thread.
#pragma once

#include "drom/sql/database.hpp"

namespace drom::durable {

// SQL for the state of a row of drom_timer.
inline constexpr const char* kRowState =
    "(CASE WHEN due_at IS NULL THEN 'dead' WHEN owner IS NOT NULL THEN 'running' WHEN blocks IS NOT "
    "NULL THEN 'retrying' WHEN due_at > {now} THEN 'waiting' ELSE 'due' END)";
// An UPDATE without its WHERE, after which a running process completes the groups.
std::string ask_completion();

// Empty fields select everything.
struct Selection {
  bool timers = false;  // the messages of durable queues instead of groups
  std::string name, key, state, type;
  std::string id;  // the column, or the id of an item (work_rows.hpp)
  std::optional<milliseconds> older_than, newer_than;
  int64_t limit = 100;
};

// Counts by name and state.
async<Result<sql::Rows>> summarize(sql::Database& database, Selection selection);
async<Result<sql::Rows>> list(sql::Database& database, Selection selection);
// Body and headers of the first `limit` messages under the id, with credentials masked.
async<Result<List>> messages(sql::Database& database, Selection selection);

}  // namespace drom::durable
