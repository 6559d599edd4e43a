// Tells of a poll whose rows take much memory.
#pragma once

#include "drom/rt/log.hpp"
#include "sql/row_spool.hpp"

namespace drom::sqlc {

// True if it has warned.
inline bool warn_if_large(const sql::Rows& rows, Log& log, const std::string& uri) {
  constexpr size_t kLargePollBytes = 64 << 20;
  size_t bytes = rows.spooled ? rows.spooled->bytes_in_memory() : 0;
  for (const List& row : rows.rows)
    for (const Value& value : row) bytes += sizeof(Value) + value.raw().size();
  if (bytes < kLargePollBytes || sql::row_count(rows) == 1) return false;
  const std::optional<Error> unwritten = rows.spooled ? rows.spooled->failure() : std::nullopt;
  const std::string cure =
      unwritten ? ": " + unwritten->what + " (set TMPDIR to a writable folder with room, or limit"
                : " (limit";
  log.warn(uri, "one poll holds " + std::to_string(sql::row_count(rows)) + " rows with " +
                    std::to_string(bytes >> 20) + " MiB in memory" + cure +
                    " the rows in the query, or for a plain SELECT with maxMessagesPerPoll)");
  return true;
}

}  // namespace drom::sqlc
