// One SQLite connection: pragmas, prepared statements, values. Calls block, so they run on a worker
// thread (lane), one at a time; sqlite_group.hpp has the exception. Owned by the data source.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/time.hpp"
#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "sql/cancellation.hpp"
#include "sql/sqlite/sqlite_replaced.hpp"
#include "sql/statement_cache.hpp"

struct sqlite3;
struct sqlite3_stmt;

namespace drom::sql {

class SqliteClock;
class SqliteReplay;

struct SqliteOptions {
  std::string name;  // the bean's
  std::string file;  // a path, or ":memory:"
  std::string synchronous = "FULL";
  milliseconds busy_timeout{5000};      // for locks of other processes
  milliseconds acquire_timeout{10000};  // for the turn to write, within this process
  size_t readers = 2;
  size_t statements_max = 256;               // prepared statements kept per connection
  std::string init;                          // a script run at open; may be empty
  std::shared_ptr<const SqliteClock> clock;  // null: the real time
  bool creates = true;                       // a file that is missing
  bool confined = false;  // a scratch file: ATTACH and VACUUM INTO fail, and nothing is synced
  bool cleans_sessions = false;  // a route's temporary tables end with their transaction

  bool in_memory() const;
};

class SqliteConnection {
 public:
  enum class Role : uint8_t { writer, reader };

  // Opens or creates the file and its folder; the writer runs `init`. Outside of a transaction, each
  // call turns to a file that has replaced this one. `log` outlives the connection.
  static Result<std::unique_ptr<SqliteConnection>> open(const SqliteOptions& options, Role role,
                                                        Log& log);
  ~SqliteConnection();
  SqliteConnection(const SqliteConnection&) = delete;
  SqliteConnection& operator=(const SqliteConnection&) = delete;

  Result<Rows> execute(const Command& command, const Cancellation* cancellation = nullptr);
  // The rows when the statement only reads; nullopt, and nothing done, when it would write.
  Result<std::optional<Rows>> query(const Command& command,
                                    const Cancellation* cancellation = nullptr);
  Result<void> script(const std::string& text);

  sqlite3* handle() const { return db_.get(); }
  bool in_transaction() const;
  // Leaves no transaction open, whatever its state.
  void roll_back();
  // True if COMMIT would fail for a deferred foreign key.
  bool breaks_foreign_keys() const;
  int64_t last_rowid() const;
  void set_last_rowid(int64_t id);
  SqliteReplay& replay() { return *replay_; }  // of the writer

  // Interrupts the statements that run after `time` from now. A null `clock` ends the limit.
  void limit(const Clock* clock, milliseconds time);
  void note_time(std::string_view sql, std::chrono::nanoseconds took);
  // True if the last runs of the statement took about as long as a change of threads.
  bool has_been_quick(std::string_view sql);

 private:
  struct Closer {
    void operator()(sqlite3* db) const;
  };
  struct Finalizer {
    void operator()(sqlite3_stmt* statement) const;
  };
  struct Statement {
    std::unique_ptr<sqlite3_stmt, Finalizer> handle;
    std::vector<size_t> parameters;  // of each bound position: which of params, from 0
    size_t parameter_count = 0;
    std::vector<std::string> columns;
    int compilations = 0;  // after the first, when `columns` were read
    int quick_runs = 0;
  };

  SqliteConnection(const SqliteOptions& options, Role role, Log& log);
  Result<void> connect(bool again);
  Result<void> follow_file();
  Result<void> run_script(const std::string& text);

  static int on_busy(void* self, int tries);
  static int on_progress(void* self);

  int busy_ms_ = 0;                             // how long to wait for another process's lock
  const Cancellation* cancellation_ = nullptr;  // of the running statement
  const Clock* limit_clock_ = nullptr;
  SteadyTime limit_;
  Result<Statement*> prepare(const std::string& sql);
  Result<void> bind(const Statement& statement, const List& params);
  Result<Rows> run(Statement& statement, const Command& command, const Cancellation* cancellation);
  Result<void> run_text(const char* sql);
  std::vector<List> temporary_objects();
  void drop_temporary_objects();

  SqliteOptions options_;
  Role role_;
  Log& log_;
  SqliteLogFiles log_files_;
  std::optional<std::vector<List>> lasting_;  // the temporary objects before a route's CREATE
  bool replaced_ = false;                     // db_ is not yet the new file, ready for use
  std::unique_ptr<SqliteReplay> replay_;      // outlives db_, as does the clock of options_
  std::unique_ptr<sqlite3, Closer> db_;
  StatementCache<Statement> statements_;  // finalized before db_ closes
};

}  // namespace drom::sql
