// State shared by a SQLite data source and its transactions: the worker threads (lanes), their
// connections and the write lock. Every waiting call keeps it alive, so it can outlive the data
// source. Event loop thread only, except the functions below that run on a lane.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "rt/lane.hpp"
#include "rt/real_clock.hpp"
#include "sql/pool.hpp"
#include "sql/sqlite/sqlite_connection.hpp"
#include "sql/wait_hub.hpp"

namespace drom::sql {

// A connection and the lane that it lives on.
struct SqliteWorker {
  std::unique_ptr<SqliteConnection> connection;  // touched on the lane only; null when closed
  Lane lane;                                     // joined before the connection is destroyed
  size_t pending = 0;                            // calls in flight; event loop thread

  SqliteWorker(boost::asio::io_context& io, std::string name) : lane(io, std::move(name)) {}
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
  WaitHub hints;
  std::unique_ptr<SqliteWorker> writer;                // null before open()
  std::vector<std::unique_ptr<SqliteWorker>> readers;  // none for :memory:
  bool opened = false;
};

// One job for the writer's lane. A failure rolls back at once, so that a failed transaction blocks
// no other.
struct SqliteTrip {
  std::vector<Command> commands;
  bool begin = false;
  bool commit = false;
  const Cancellation* cancellation = nullptr;

  SqliteTrip(std::vector<Command> c, bool b, bool e)
      : commands(std::move(c)), begin(b), commit(e) {}
};
Result<std::vector<Rows>> run_trip(SqliteWorker& worker, const SqliteTrip& trip);
// One statement outside any transaction.
Result<Rows> run_alone(SqliteWorker& worker, const Command& command,
                       const Cancellation* cancellation);

// Waits for the turn to write. Fails at once if the caller would wait for itself.
async<Result<Pool::Permit>> take_turn(SqliteCore& core, Caller caller, Cancellation* cancellation);

std::unique_ptr<Transaction> make_sqlite_transaction(std::shared_ptr<SqliteCore> core,
                                                     Caller caller);

}  // namespace drom::sql
