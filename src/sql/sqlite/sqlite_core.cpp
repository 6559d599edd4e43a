#include "sql/sqlite/sqlite_core.hpp"

#include <algorithm>

namespace drom::sql {

Error data_source_closed() { return {ErrorKind::not_connected, "the data source is closed"}; }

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

Result<std::vector<Rows>> run_trip(SqliteWorker& worker, std::vector<Command>& commands,
                                   const Cancellation* cancellation) {
  if (!worker.group) return data_source_closed();
  SqliteUnit unit{.alone = true};
  std::optional<Result<std::vector<Rows>>> out =
      worker.group->run(unit, commands, cancellation, SqliteGroup::Thread::lane);
  DROM_ASSERT(out);
  if (*out) worker.group->end(unit, false, SqliteGroup::Thread::lane);
  if (unit.lost) return *unit.lost;
  return std::move(*out);
}

Result<Rows> run_alone(SqliteWorker& worker, const Command& command,
                       const Cancellation* cancellation) {
  if (!worker.connection) return data_source_closed();
  Result<Rows> out = worker.connection->execute(command, cancellation);
  if (!worker.connection->in_transaction()) return out;
  worker.connection->roll_back();
  return own_transaction_control("a statement has opened a transaction");
}

}  // namespace drom::sql
