// Runs one statement in the open transaction of a connection that belongs to the program. The parameters are
// texts, bytes or null. Blocks; any thread.
#pragma once

#include "drom/sql/database.hpp"
#include "drom/sql/own_connection.hpp"

namespace drom::sql {

Result<void> run_borrowed(pg_conn* connection, const Command& command);
Result<void> run_borrowed(sqlite3* connection, const Command& command);

inline Error no_open_transaction() {
  return Error(ErrorKind::bug,
               "the connection is in no transaction, so the event would commit without its data",
               "run BEGIN on this connection first");
}

}  // namespace drom::sql
