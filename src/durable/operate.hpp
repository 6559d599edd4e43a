// What an operator sees in the tables of groups and timers. Safe while processes work on them.
// Event loop thread.
#pragma once

#include "drom/sql/database.hpp"
#include "spi/stored_work.hpp"

namespace drom::durable {

// SQL for the state of a row of drom_timer.
inline constexpr const char* kRowState =
    "(CASE WHEN due_at IS NULL THEN 'dead' WHEN owner IS NOT NULL THEN 'running' WHEN blocks IS NOT "
    "NULL THEN 'retrying' WHEN due_at > {now} THEN 'waiting' ELSE 'due' END)";
// An UPDATE without its WHERE, after which a running process completes the groups.
std::string ask_completion();

// Counts the groups of a repository or the messages of a queue by their state.
async<Result<sql::Rows>> summarize(sql::Database& database, const std::string& name,
                                   const work::Query& query);
// The rows as a list of objects.
Result<Value> objects_of(const Result<sql::Rows>& rows);
// Body and headers of a stored message with their types, and with secrets masked.
Value typed_form(std::string_view stored);

}  // namespace drom::durable
