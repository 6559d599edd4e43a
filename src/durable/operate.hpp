// What an operator sees of stored groups and timers, and does to them. Safe while processes work on
// the tables. Event loop thread.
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
  std::string name, key, state, id;
  int64_t limit = 100;
};

// Counts by name and state.
async<Result<sql::Rows>> summarize(sql::Database& database, Selection selection);
async<Result<sql::Rows>> list(sql::Database& database, Selection selection);
// Body and headers of the first `limit` messages under the id, with credentials masked.
async<Result<List>> messages(sql::Database& database, Selection selection);

enum class Repair : uint8_t {
  complete,  // open groups; a running process does it
  retry,     // makes dead, retrying and waiting rows due
  discard,   // running rows only if the selection names that state
};
// Returns how many rows it has changed.
async<Result<int64_t>> repair(sql::Database& database, Selection selection, Repair action);

}  // namespace drom::durable
