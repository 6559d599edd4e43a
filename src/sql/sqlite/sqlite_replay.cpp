#include "sql/sqlite/sqlite_replay.hpp"

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

namespace drom::sql {
namespace {

constexpr int kWalWriteLock = 0;  // fixed by the format of the WAL index

}  // namespace

SqliteReplay::SqliteReplay(const char* base)
    : sqlite3_vfs(*sqlite3_vfs_find(base)), base_(sqlite3_vfs_find(base)) {
  zName = name_.c_str();
  xCurrentTimeInt64 = now;
  sqlite3_vfs_register(this, 0);
}

void SqliteReplay::attach(sqlite3* db) {
  constexpr int kFlags = SQLITE_UTF8 | SQLITE_INNOCUOUS;
  sqlite3_create_function_v2(db, "random", 0, kFlags, this, random, nullptr, nullptr, nullptr);
  sqlite3_create_function_v2(db, "randomblob", 1, kFlags, this, random_blob, nullptr, nullptr,
                             nullptr);
  sqlite3_file_control(db, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file_));
  if (!file_ || !file_->pMethods || file_->pMethods->iVersion < 3 || !file_->pMethods->xShmLock)
    return;
  file_methods_ = file_->pMethods;
  methods_ = {*file_methods_, this};
  methods_.xShmLock = lock;
  file_->pMethods = &methods_;
}

void SqliteReplay::keep_lock(bool keep) {
  keeps_ = keep;
  if (!keep && std::exchange(kept_, false))
    file_methods_->xShmLock(file_, kWalWriteLock, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE);
}

int SqliteReplay::lock(sqlite3_file* file, int first, int count, int flags) {
  SqliteReplay& self = *static_cast<const Methods*>(file->pMethods)->owner;
  if (first == kWalWriteLock && count == 1) {
    const bool releases = (flags & SQLITE_SHM_UNLOCK) != 0;
    if (releases ? self.keeps_ : self.kept_) {
      self.kept_ = releases;
      return SQLITE_OK;
    }
  }
  return self.file_methods_->xShmLock(file, first, count, flags);
}

void SqliteReplay::pass(void* bytes, size_t size) {
  if (recording_ && recording_->size() <= kTapeMax)
    recording_->append(static_cast<const char*>(bytes), std::min(size, kTapeMax + 1));
  if (playing_.size() < size) return;
  std::memcpy(bytes, playing_.data(), size);
  playing_.remove_prefix(size);
}

int SqliteReplay::now(sqlite3_vfs* vfs, sqlite3_int64* ms) {
  auto& self = *static_cast<SqliteReplay*>(vfs);
  const int code = self.base_->xCurrentTimeInt64(self.base_, ms);
  self.pass(ms, sizeof *ms);
  return code;
}

// Like SQLite's own, it never gives the one number on which abs() overflows.
void SqliteReplay::random(sqlite3_context* call, int, sqlite3_value**) {
  sqlite3_int64 number = 0;
  sqlite3_randomness(sizeof number, &number);
  static_cast<SqliteReplay*>(sqlite3_user_data(call))->pass(&number, sizeof number);
  sqlite3_result_int64(call, number == std::numeric_limits<sqlite3_int64>::min() ? 0 : number);
}

void SqliteReplay::random_blob(sqlite3_context* call, int, sqlite3_value** arguments) {
  const sqlite3_int64 wanted = std::max<sqlite3_int64>(sqlite3_value_int64(arguments[0]), 1);
  if (wanted > sqlite3_limit(sqlite3_context_db_handle(call), SQLITE_LIMIT_LENGTH, -1))
    return sqlite3_result_error_toobig(call);
  const auto size = static_cast<int>(wanted);
  void* const bytes = sqlite3_malloc(size);
  if (!bytes) return sqlite3_result_error_nomem(call);
  sqlite3_randomness(size, bytes);
  static_cast<SqliteReplay*>(sqlite3_user_data(call))->pass(bytes, static_cast<size_t>(size));
  sqlite3_result_blob(call, bytes, size, [](void* owned) { sqlite3_free(owned); });
}

}  // namespace drom::sql
