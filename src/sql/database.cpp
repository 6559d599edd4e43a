#include "drom/sql/database.hpp"

#include "sql/replication.hpp"
#include "sql/route_call.hpp"

namespace drom::sql {
namespace {

// `exchange` is in `unit`, or null if it is not known.
async<Result<Transaction*>> join_for(const Exchange* exchange, UnitOfWork& unit,
                                     Database& database) {
  const Result<TransactionResource*> joined = unit.joined(&database, database.name());
  if (!joined) co_return joined.error();
  // Only this file enlists under the address of a Database.
  if (*joined) co_return static_cast<Transaction*>(*joined);
  // Beginning does not suspend (it connects at the first statement), so parallel branches of one
  // exchange cannot both come here.
  Result<std::unique_ptr<Transaction>> begun = Error();
  if (auto* const driver = dynamic_cast<Driver*>(&database)) {
    Exchange carrier;
    carrier.unit = &unit;
    begun = driver->begin_for(caller_of(exchange ? *exchange : carrier, *driver), unit.isolation);
  } else {
    begun = co_await database.begin_isolated(unit.isolation);
  }
  if (!begun) co_return begun.error();
  Transaction* const transaction = begun->get();
  unit.enlist(&database, database.name(), std::move(*begun), database.sends());
  co_return transaction;
}

async<Result<Rows>> run_by_itself(Exchange& exchange, Database& database, Command command) {
  auto* const driver = dynamic_cast<Driver*>(&database);
  if (!driver) co_return co_await database.run(std::move(command));
  RecallWatch watch(exchange, std::span(&command, 1));
  Caller caller = caller_of(exchange, *driver);
  Result<Rows> rows =
      co_await driver->run_for(std::move(caller), std::move(command), watch.cancellation());
  if (!rows) watch.explain(rows.error());
  co_return rows;
}

async<Result<Rows>> run_joined(Exchange& exchange, Database& database, Command command) {
  std::vector<Command> commands;
  commands.push_back(std::move(command));
  Result<std::vector<Rows>> rows = co_await execute_all(exchange, database, std::move(commands));
  if (!rows) co_return std::move(rows.error());
  co_return std::move(rows->front());
}

async<Result<std::vector<Rows>>> start_alone(Exchange& exchange, Database& database,
                                             std::vector<Command> commands, RecallWatch& watch) {
  auto* const driver = dynamic_cast<Driver*>(&database);
  if (!driver) return database.execute_all(std::move(commands));
  return driver->execute_for(caller_of(exchange, *driver), std::move(commands),
                             watch.cancellation());
}

async<Result<std::vector<Rows>>> start_in(Transaction& transaction, std::vector<Command> commands,
                                          RecallWatch& watch) {
  auto* const own = dynamic_cast<DriverTransaction*>(&transaction);
  if (!own) return transaction.execute_all(std::move(commands));
  return own->execute_for(std::move(commands), watch.cancellation());
}

}  // namespace

std::string_view to_string(Dialect dialect) {
  switch (dialect) {
    case Dialect::sqlite: return "sqlite";
    case Dialect::postgres: return "postgres";
    case Dialect::mysql: return "mysql";
  }
  return "";
}

Object Rows::object(size_t i) const {
  const List& row = rows.at(i);
  Object out;
  out.reserve(columns.size());
  // The first of several columns with the same name, as in JDBC: in `SELECT o.*, c.*` the id of o.
  for (size_t c = 0; c < columns.size(); ++c)
    if (!out.find(columns[c])) out.append(columns[c], row[c]);
  // Databases differ in the case of column names.
  out.ignore_case();
  return out;
}

async<Result<Rows>> Transaction::execute(std::string sql, List params) {
  std::vector<Command> commands;
  commands.push_back(Command{std::move(sql), std::move(params)});
  Result<std::vector<Rows>> rows = co_await execute_all(std::move(commands));
  if (!rows) co_return std::move(rows.error());
  co_return std::move(rows->front());
}

async<Result<Rows>> Database::run(Command command) {
  Result<Rows> rows = co_await execute(std::move(command.sql), std::move(command.params));
  co_return rows;
}

async<Result<std::unique_ptr<Transaction>>> Database::begin_isolated(Isolation level) {
  if (level == Isolation::server_default) co_return co_await begin();
  co_return Error(ErrorKind::config, "data source '" + name() + "' has no isolation levels",
                  "remove the option isolation");
}

async<Result<std::unique_ptr<ReplicationStream>>> Database::replicate() {
  co_return Error(ErrorKind::config,
                  "data source '" + name() + "' is " + std::string(to_string(dialect())) +
                      ", which has no stream of changes",
                  "PostgreSQL has one");
}

async<Result<Transaction*>> join(UnitOfWork& unit, Database& database) {
  return join_for(nullptr, unit, database);
}

async<Result<Rows>> execute(Exchange& exchange, Database& database, std::string sql, List params) {
  return run(exchange, database, Command{std::move(sql), std::move(params)});
}

async<Result<Rows>> run(Exchange& exchange, Database& database, Command command) {
  return (exchange.unit ? run_joined : run_by_itself)(exchange, database, std::move(command));
}

async<Result<std::vector<Rows>>> execute_all(Exchange& exchange, Database& database,
                                             std::vector<Command> commands) {
  RecallWatch watch(exchange, commands);
  if (!exchange.unit) {
    Result<std::vector<Rows>> alone =
        co_await start_alone(exchange, database, std::move(commands), watch);
    if (!alone) watch.explain(alone.error());
    co_return alone;
  }
  UnitOfWork& unit = *exchange.unit;
  const Result<Transaction*> transaction = co_await join_for(&exchange, unit, database);
  if (!transaction) {
    unit.mark_rollback_only();
    co_return transaction.error();
  }
  Result<std::vector<Rows>> rows = co_await start_in(**transaction, std::move(commands), watch);
  if (rows) co_return rows;
  unit.mark_rollback_only();
  watch.explain(rows.error());
  co_return rows;
}

}  // namespace drom::sql
