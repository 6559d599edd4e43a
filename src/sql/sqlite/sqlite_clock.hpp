// Moves SQLite's 'now' forward with virtual time, so that retries, delays and leases in its tables
// come due in a test. SQLite takes the time from its VFS; this is the default VFS with another
// clock. It must outlive the connections that name it. Any thread.
#pragma once

#include <sqlite3.h>

#include <atomic>
#include <memory>
#include <string>

namespace drom::sql {

class SqliteClock : sqlite3_vfs {
 public:
  explicit SqliteClock(std::shared_ptr<const std::atomic<int64_t>> ahead_ms)
      : sqlite3_vfs(*sqlite3_vfs_find(nullptr)), ahead_ms_(std::move(ahead_ms)) {
    zName = name_.c_str();
    xCurrentTimeInt64 = now;
    sqlite3_vfs_register(this, 0);
  }
  ~SqliteClock() { sqlite3_vfs_unregister(this); }
  SqliteClock(const SqliteClock&) = delete;
  SqliteClock& operator=(const SqliteClock&) = delete;

  const char* vfs_name() const { return zName; }

 private:
  static int now(sqlite3_vfs* vfs, sqlite3_int64* ms) {
    const auto& self = *static_cast<SqliteClock*>(vfs);
    const int code = self.real_->xCurrentTimeInt64(self.real_, ms);
    *ms += *self.ahead_ms_;
    return code;
  }

  sqlite3_vfs* real_ = sqlite3_vfs_find(nullptr);
  std::string name_ = "drom-" + std::to_string(reinterpret_cast<uintptr_t>(this));
  std::shared_ptr<const std::atomic<int64_t>> ahead_ms_;
};

}  // namespace drom::sql
