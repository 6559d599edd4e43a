// The open transaction of SQLite's writer. It holds the finished units that wait for one commit (the
// members), and behind them, under a savepoint, the unit whose turn it is. A unit that shares keeps
// its statements, so that its work can be done again after a rollback that was not its own.
// One call at a time: on the writer's lane, or on the event loop where a function says so.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "drom/rt/clock.hpp"
#include "sql/sqlite/sqlite_connection.hpp"

namespace drom::sql {

// Only the group writes it. A member's outcome is known after SqliteGroup::commit_members().
struct SqliteUnit {
  struct Statement {
    Command command;
    std::string tape;  // see SqliteReplay
    size_t digest = 0;
  };

  bool alone = false;  // it has a commit of its own
  std::vector<Statement> journal = {};
  bool complete = true;  // the journal has all of its work
  size_t bytes = 0;
  std::chrono::nanoseconds time{0};
  int64_t last_rowid = 0;  // when it began
  bool undone = false;     // a member without work: it waits because of what it has read
  bool committed = false;
  std::optional<Error> lost = {};
};

// True if the statement only reads or changes rows. Others can act on the whole connection.
bool is_row_statement(std::string_view sql);
// The error for BEGIN, COMMIT or similar in an ordinary statement.
Error own_transaction_control(const char* what);

class SqliteGroup {
 public:
  enum class Thread : uint8_t { lane, event_loop };
  enum class Ending : uint8_t { member, ended, blocked };

  // Both outlive the group. Of `clock` it only reads the time.
  SqliteGroup(SqliteConnection& connection, const Clock& clock)
      : connection_(connection), clock_(clock) {}
  ~SqliteGroup();
  SqliteGroup(const SqliteGroup&) = delete;
  SqliteGroup& operator=(const SqliteGroup&) = delete;

  // True if run() and end() need no lock and little time, so that the event loop can call them.
  bool is_quick(const SqliteUnit& unit, std::span<const Command> commands) const;
  // An error has ended the unit. nullopt: nothing was done; call it again on the lane, after
  // commit_members(). So no error depends on rows that are not durable.
  std::optional<Result<std::vector<Rows>>> run(SqliteUnit& unit, std::vector<Command>& commands,
                                               const Cancellation* cancellation, Thread thread);
  // Makes the unit a member, or commits it if there is none and `others_follow` is false.
  // blocked: as nullopt of run().
  Ending end(SqliteUnit& unit, bool others_follow, Thread thread);
  // True if the unit has become a member, which only happens with `stays`.
  bool roll_back(SqliteUnit& unit, bool stays);
  SqliteConnection& connection() const { return connection_; }
  // The work of the unit whose turn it is is taken back, and done again at its next call.
  void commit_members();

 private:
  Result<void> control(const char* sql, const Cancellation* cancellation = nullptr);
  Result<void> resume(SqliteUnit& unit, const Cancellation* cancellation);
  Result<void> restore(std::span<SqliteUnit* const> units);
  Result<void> replay(const SqliteUnit& unit);
  Result<void> commit(std::span<SqliteUnit* const> units);
  Result<std::vector<Rows>> execute(SqliteUnit& unit, const std::vector<Command>& commands,
                                    const Cancellation* cancellation,
                                    std::vector<std::string>& tapes);
  void take_back();
  void leave();

  SqliteConnection& connection_;
  const Clock& clock_;
  std::vector<SqliteUnit*> members_;
  SqliteUnit* holder_ = nullptr;  // it has begun and not ended
  bool applied_ = false;          // the transaction has the holder's work
};

}  // namespace drom::sql
