// An OS lock on a file beside a SQLite database. Its holder is the only relay of that outbox on
// this machine. The OS releases it when the process dies, so a restarted process need not wait for
// the old lease to expire. Lock files are left in place: removing one would allow two holders.
// Never waits; any thread.
#pragma once

#include <string>

#include "drom/sql/database.hpp"

namespace drom::sql {

class RelayLock {
 public:
  explicit RelayLock(std::string path) : path_(std::move(path)) {}
  ~RelayLock() { release(); }
  RelayLock(const RelayLock&) = delete;
  RelayLock& operator=(const RelayLock&) = delete;

  // True: held now. False: another relay holds it.
  Result<bool> try_acquire();
  void release();
  bool held() const { return file_ >= 0; }

 private:
  std::string path_;
  int file_ = -1;
};

// `file` is the database's.
inline std::string relay_lock_path(const std::string& file, const std::string& table) {
  return file + "-" + table + ".relay";
}

// The path of a SQLite database; "" if it is in memory. Runs a statement; event loop thread.
async<Result<std::string>> sqlite_file(Database& database);

}  // namespace drom::sql
