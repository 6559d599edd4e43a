// What the writer needs to run a statement again with the same effect after a rollback: the times
// and random numbers that it got, and the file's write lock, so that no other process writes in
// between. It must outlive its connection, and is used on the connection's thread.
#pragma once

#include <sqlite3.h>

#include <string>
#include <string_view>

namespace drom::sql {

class SqliteReplay : sqlite3_vfs {
 public:
  static constexpr size_t kTapeMax = size_t{256} * 1024;

  // `base` names the VFS that does the work; null: the default one.
  explicit SqliteReplay(const char* base);
  ~SqliteReplay() { sqlite3_vfs_unregister(this); }
  SqliteReplay(const SqliteReplay&) = delete;
  SqliteReplay& operator=(const SqliteReplay&) = delete;

  const char* vfs_name() const { return zName; }
  // For the connection that was opened with vfs_name().
  void attach(sqlite3* db);

  // One of these runs until stop(). A tape that exceeds kTapeMax is incomplete.
  void record(std::string& tape) { recording_ = &tape; }
  void play(std::string_view tape) { playing_ = tape; }
  void stop() {
    recording_ = nullptr;
    playing_ = {};
  }

  // While it is set, the end of a transaction does not release the write lock.
  void keep_lock(bool keep);

 private:
  struct Methods : sqlite3_io_methods {
    SqliteReplay* owner;
  };

  static int now(sqlite3_vfs* vfs, sqlite3_int64* ms);
  static int lock(sqlite3_file* file, int first, int count, int flags);
  static void random(sqlite3_context* call, int count, sqlite3_value** arguments);
  static void random_blob(sqlite3_context* call, int count, sqlite3_value** arguments);
  // Records the fresh `bytes`, or replaces them with recorded ones.
  void pass(void* bytes, size_t size);

  sqlite3_vfs* base_;
  std::string name_ = "drom-replay-" + std::to_string(reinterpret_cast<uintptr_t>(this));
  std::string* recording_ = nullptr;
  std::string_view playing_;
  Methods methods_{};
  sqlite3_file* file_ = nullptr;
  const sqlite3_io_methods* file_methods_ = nullptr;
  bool keeps_ = false;
  bool kept_ = false;  // SQLite believes that it has released the lock
};

}  // namespace drom::sql
