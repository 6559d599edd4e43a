// A database file that is replaced while it is open. With a write-ahead log SQLite does not notice:
// it goes on with the old file, and the next connection applies that file's log to the new one.
// These calls block, and run on the thread of the connection.
#pragma once

#include <cstdint>
#include <string>

struct sqlite3;

namespace drom::sql {

// True if the path of the database leads to another file than the open one, or to none.
bool sqlite_has_moved(sqlite3* db);

// The log and its index that a connection has open.
class SqliteLogFiles {
 public:
  SqliteLogFiles() = default;
  explicit SqliteLogFiles(sqlite3* db);

  // Writes the log into the old file, and takes both files away from the path, unless another
  // connection has done so. Call it while `db` is open. False: they are still there.
  bool set_aside(sqlite3* db) const;

 private:
  std::string file_;
  uint64_t log_ = 0, index_ = 0;  // inodes; 0: none
};

}  // namespace drom::sql
