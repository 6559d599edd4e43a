// A data source for one SQLite file. One connection writes on its own worker thread (lane), and a
// few others read concurrently (WAL). Writers of this process queue in FIFO order with a deadline.
// A transaction has the turn from its first statement to its end; those that wait for nothing but
// their SQL share a commit (sqlite_group.hpp). Event loop thread only.
#pragma once

#include <memory>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "sql/sqlite/sqlite_connection.hpp"

namespace boost::asio {
class io_context;
}

namespace drom::sql {

// `clock` only times waits for hints. Waits for the file or the write lock use real time, because
// they wait for real I/O. All arguments outlive the database.
std::shared_ptr<Database> make_sqlite(SqliteOptions options, boost::asio::io_context& io,
                                      Clock& clock, Log& log);

}  // namespace drom::sql
