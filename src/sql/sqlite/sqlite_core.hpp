// State shared by a SQLite data source and its transactions: the worker threads (lanes), their
// connections and the write lock. Every waiting call keeps it alive, so it can outlive the data
// source. Event loop thread only, except the functions below that run on a lane.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "rt/lane.hpp"
#include "rt/real_clock.hpp"
#include "rt/route_units.hpp"
#include "sql/pool.hpp"
#include "sql/sqlite/sqlite_group.hpp"
#include "sql/wait_hub.hpp"

namespace drom::sql {

// A connection and the lane that it lives on.
struct SqliteWorker {
  std::unique_ptr<SqliteConnection> connection;  // null when closed
  std::unique_ptr<SqliteGroup> group;            // of the writer; null when closed
  // Calls in flight. At 0, the writer's connection is free for whoever has the turn.
  std::atomic<size_t> pending = 0;
  Lane lane;  // joined before the connection is destroyed

  SqliteWorker(boost::asio::io_context& io, std::string name) : lane(io, std::move(name)) {}
};

struct Pending {
  std::atomic<size_t>& count;
  explicit Pending(std::atomic<size_t>& c) : count(c) { ++count; }
  Pending(const Pending&) = delete;
  ~Pending() { --count; }
};

// The commit that the members of the writer's group wait for.
struct SharedCommit {
  std::vector<std::shared_ptr<SqliteUnit>> members;
  Cancellation closed;  // requested: it takes no more statements
  Pool::Permit turn;
  bool done = false;
  WaitList waiting;
};

struct SqliteCore {
  SqliteCore(SqliteOptions o, boost::asio::io_context& context, Clock& c, Log& l)
      : options(std::move(o)),
        io(context),
        clock(c),
        log(l),
        real_clock(make_real_clock(context)) {}

  SqliteOptions options;
  boost::asio::io_context& io;
  Clock& clock;
  Log& log;
  std::unique_ptr<Clock> real_clock;
  Pool turn{1, Pool::Spares::none};
  const TransactionResource* holder = nullptr;  // the transaction that has the turn
  std::shared_ptr<SharedCommit> shared;         // null: the group has no members
  WaitHub hints;
  std::unique_ptr<SqliteWorker> writer;                // null before open()
  std::vector<std::unique_ptr<SqliteWorker>> readers;  // none for :memory:
  bool opened = false;
};

Error data_source_closed();

// On the writer's lane, while its group has no members. The commands are one transaction.
Result<std::vector<Rows>> run_trip(SqliteWorker& worker, std::vector<Command>& commands,
                                   const Cancellation* cancellation);
// One statement outside any transaction.
Result<Rows> run_alone(SqliteWorker& worker, const Command& command,
                       const Cancellation* cancellation);

// Waits for the turn to write. Fails at once if the caller would wait for itself.
async<Result<Pool::Permit>> take_turn(SqliteCore& core, Caller caller, Cancellation* cancellation);

// For a unit that has just become a member of the group.
std::shared_ptr<SharedCommit> join_commit(const std::shared_ptr<SqliteCore>& core,
                                          std::shared_ptr<SqliteUnit> unit);
async<> await_commit(SqliteCore& core, std::shared_ptr<SharedCommit> shared);
// Afterwards the group has no members. The caller has the turn.
async<> commit_now(SqliteCore& core);

// `shares`: between its calls the caller waits for nothing, and tells nobody what it has read.
std::unique_ptr<DriverTransaction> make_sqlite_transaction(std::shared_ptr<SqliteCore> core,
                                                           Caller caller, bool shares);

}  // namespace drom::sql
