#include "sql/sqlite/sqlite_replaced.hpp"

#include <fcntl.h>
#include <sqlite3.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

namespace drom::sql {
namespace {

constexpr int kFolderLockTries = 1000;  // one in a millisecond

uint64_t inode_of(const std::string& path) {
  struct stat found{};
  return ::stat(path.c_str(), &found) == 0 ? found.st_ino : 0;
}

bool lock_folder(int folder) {
  for (int tries = 0; folder >= 0 && tries < kFolderLockTries; ++tries) {
    if (::flock(folder, LOCK_EX | LOCK_NB) == 0) return true;
    sqlite3_sleep(1);
  }
  return false;
}

}  // namespace

bool sqlite_has_moved(sqlite3* db) {
  int moved = 0;
  sqlite3_file_control(db, "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  return moved != 0;
}

SqliteLogFiles::SqliteLogFiles(sqlite3* db) : file_(sqlite3_db_filename(db, "main")) {
  if (file_.empty()) return;
  // The first read opens the log. If it fails, so does the caller's next statement.
  sqlite3_exec(db, "PRAGMA schema_version", nullptr, nullptr, nullptr);
  log_ = inode_of(file_ + "-wal");
  index_ = inode_of(file_ + "-shm");
}

bool SqliteLogFiles::set_aside(sqlite3* db) const {
  // The old file can live on under another name. The log is kept, because this can fail.
  sqlite3_wal_checkpoint_v2(db, "main", SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
  const std::string log = file_ + "-wal", index = file_ + "-shm";
  // Without the lock, a second connection could take away the log of the new file.
  const int folder =
      ::open(std::filesystem::path(file_).parent_path().c_str(), O_RDONLY | O_CLOEXEC);
  bool done = lock_folder(folder);
  if (done && log_ != 0 && inode_of(log) == log_)
    done = std::rename(log.c_str(), (log + ".replaced").c_str()) == 0;
  if (done && index_ != 0 && inode_of(index) == index_) done = ::unlink(index.c_str()) == 0;
  if (folder >= 0) ::close(folder);
  return done;
}

}  // namespace drom::sql
