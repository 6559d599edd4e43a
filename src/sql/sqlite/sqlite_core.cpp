#include "sql/sqlite/sqlite_core.hpp"

#include <algorithm>

#include "rt/failpoint.hpp"

namespace drom::sql {
namespace {

// The error for BEGIN, COMMIT or similar in an ordinary statement.
Error own_transaction_control(const char* what) {
  Error error(ErrorKind::rejected, what,
              "leave BEGIN, COMMIT and ROLLBACK to the transacted block");
  error.type = "SQLITE_ERROR";
  return error;
}

Result<void> run_text(SqliteConnection& connection, const char* sql,
                      const Cancellation* cancellation = nullptr) {
  const Result<Rows> done = connection.execute(Command{sql, {}}, cancellation);
  if (!done) return done.error();
  return {};
}

Result<std::vector<Rows>> attempt_trip(SqliteConnection& connection, const SqliteTrip& trip) {
  if (trip.begin) {
    if (Result<void> begun = run_text(connection, "BEGIN IMMEDIATE", trip.cancellation); !begun)
      return begun.error();
  }
  std::vector<Rows> out;
  out.reserve(trip.commands.size());
  for (const Command& command : trip.commands) {
    Result<Rows> rows = connection.execute(command, trip.cancellation);
    if (!rows) {
      if (trip.commands.size() > 1)
        rows.error().what += " (statement " + std::to_string(out.size() + 1) + " of " +
                             std::to_string(trip.commands.size()) + ")";
      return rows.error();
    }
    if (!connection.in_transaction())
      return own_transaction_control("a statement has ended the transaction");
    out.push_back(std::move(*rows));
  }
  if (trip.commit) {
    if (failpoint("commit.before")) return failpoint_error("commit.before");
    if (Result<void> committed = run_text(connection, "COMMIT"); !committed)
      return committed.error();
    if (failpoint("commit.done"))
      return Error(ErrorKind::not_connected, "whether the work was committed is unknown");
  }
  return out;
}

}  // namespace

async<Result<Pool::Permit>> take_turn(SqliteCore& core, Caller caller, Cancellation* cancellation) {
  const SqliteOptions& options = core.options;
  if (core.holder && std::ranges::count(caller.suspended, core.holder) > 0)
    co_return Error(
        ErrorKind::config,
        "the statement would wait for the transaction that encloses it, because data source '" +
            options.name + "' (SQLite) has one writer",
        "put the requiresNew or suppress block before the first SQL step of the outer block, or "
        "give it another data source");
  Pool::Permit turn = co_await core.turn.enter(caller, Pool::Use::statement, cancellation,
                                               *core.real_clock, options.acquire_timeout);
  if (is_requested(cancellation)) co_return statement_cancelled();
  if (turn) co_return turn;
  Error error(ErrorKind::timeout,
              "no turn to write to data source '" + options.name + "' within " +
                  drom::to_string(options.acquire_timeout),
              "SQLite has one writer: a transaction that is open elsewhere holds it. Shorten the "
              "transactions or raise acquireTimeout");
  error.blame = Blame::nobody;
  co_return error;
}

Result<std::vector<Rows>> run_trip(SqliteWorker& worker, const SqliteTrip& trip) {
  if (!worker.connection) return Error(ErrorKind::not_connected, "the data source is closed");
  Result<std::vector<Rows>> out = attempt_trip(*worker.connection, trip);
  if (!out) worker.connection->roll_back();
  return out;
}

Result<Rows> run_alone(SqliteWorker& worker, const Command& command,
                       const Cancellation* cancellation) {
  if (!worker.connection) return Error(ErrorKind::not_connected, "the data source is closed");
  Result<Rows> out = worker.connection->execute(command, cancellation);
  if (!worker.connection->in_transaction()) return out;
  worker.connection->roll_back();
  return own_transaction_control("a statement has opened a transaction");
}

}  // namespace drom::sql
