#include "drom/sql/database.hpp"

#include "rt/route_units.hpp"
#include "spi/attachments/tenant.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/last_statement.hpp"
#include "sql/replication.hpp"
#include "sql/route_call.hpp"
#include "sql/schemas.hpp"
#include "sql/statement_watch.hpp"

namespace drom::sql {
namespace {

UnitPlan* plan_of(const UnitOfWork& unit, const Driver& driver) {
  const RouteUnits::Open* const open = RouteUnits::of(driver.shard()).find(&unit);
  return open ? open->plan : nullptr;
}

Result<std::unique_ptr<Transaction>> begin_in(const Exchange* exchange, UnitOfWork& unit,
                                              Driver& driver) {
  Exchange carrier;
  carrier.unit = &unit;
  Caller caller = caller_of(exchange ? *exchange : carrier, driver);
  caller.plan = plan_of(unit, driver);
  return driver.begin_for(std::move(caller), unit.isolation);
}

// Null if the unit cannot leave a command to its commit.
DriverTransaction* open_for_last(const Exchange* exchange, UnitOfWork& unit, Driver& driver) {
  Database& database = driver;
  const Result<TransactionResource*> joined = unit.joined(&database, driver.name());
  if (!joined || unit.rollback_only()) return nullptr;
  auto* transaction = static_cast<DriverTransaction*>(*joined);
  if (!transaction) {
    Result<std::unique_ptr<Transaction>> begun = begin_in(exchange, unit, driver);
    if (!begun) return nullptr;
    transaction = static_cast<DriverTransaction*>(begun->get());
    unit.enlist(&database, driver.name(), std::move(*begun), driver.sends());
  }
  return transaction->can_postpone() ? transaction : nullptr;
}

Driver* pipelining_driver(Database& database) {
  return Syntax::of(database.dialect()).pipelines ? dynamic_cast<Driver*>(&database) : nullptr;
}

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
    begun = begin_in(exchange, unit, *driver);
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

async<Result<Rows>> run_as_list(Exchange& exchange, Database& database, Command command) {
  std::vector<Command> commands(1, command);
  Result<std::vector<Rows>> rows = co_await execute_all(exchange, database, std::move(commands));
  if (!rows) co_return std::move(rows.error());
  co_return std::move(rows->front());
}

}  // namespace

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
  if (level <= Isolation::read_committed) co_return co_await begin();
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

bool run_with_commit(UnitOfWork& unit, Database& database, Command& command,
                     std::function<void(Result<Rows>&)> done) {
  Driver* const driver = pipelining_driver(database);
  DriverTransaction* const transaction = driver ? open_for_last(nullptr, unit, *driver) : nullptr;
  if (transaction) transaction->postpone({std::move(command), std::move(done)});
  return transaction != nullptr;
}

bool run_with_commit(Exchange& exchange, Database& database, const Scope& scope, Command& command,
                     std::function<void(Exchange&, Rows)> take) {
  Driver* const driver = exchange.unit ? pipelining_driver(database) : nullptr;
  UnitPlan* const plan = driver ? plan_of(*exchange.unit, *driver) : nullptr;
  if (!plan || plan->last_step.empty() || plan->last_step != scope.step ||
      plan->depth != exchange.depth)
    return false;
  // A commit cannot be cancelled.
  if (attached<Recall>(exchange)) return false;
  const std::string word = leading_word(command.sql);
  if (word != "insert" && word != "update" && word != "delete") return false;
  DriverTransaction* const transaction = open_for_last(&exchange, *exchange.unit, *driver);
  if (!transaction) return false;
  const auto done = [plan, take = std::move(take)](Result<Rows>& rows) {
    if (!rows)
      plan->last_failed = true;
    else if (take)
      plan->finish = [take, own = std::move(*rows)](Exchange& ended) { take(ended, own); };
  };
  transaction->postpone({std::move(command), done});
  return true;
}

void follow_statements(Exchange& exchange, Database& database, std::string query) {
  if (Driver* const driver = pipelining_driver(database))
    if (DriverTransaction* const transaction = open_for_last(&exchange, *exchange.unit, *driver))
      transaction->follow(std::move(query));
}

std::optional<Rows> end_following(Exchange& exchange, Database& database) {
  const Result<TransactionResource*> joined = exchange.unit->joined(&database, database.name());
  if (!joined || !*joined || !pipelining_driver(database)) return std::nullopt;
  return static_cast<DriverTransaction*>(*joined)->end_following();
}

async<Result<Rows>> execute(Exchange& exchange, Database& database, std::string sql, List params) {
  return run(exchange, database, Command{std::move(sql), std::move(params)});
}

async<Result<Rows>> run(Exchange& exchange, Database& database, Command command) {
  if (attached<StatementWatch>(exchange))
    return run_as_list(exchange, database, std::move(command));
  return (exchange.unit ? run_joined : run_by_itself)(exchange, database, std::move(command));
}

async<Result<std::vector<Rows>>> execute_all(Exchange& exchange, Database& database,
                                             std::vector<Command> commands) {
  if (const auto proof = attached<StatementWatch>(exchange))
    co_return co_await proof->run(exchange, database, std::move(commands));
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

std::string schema_for(const Exchange& exchange, const Database& database) {
  const OwnTenantPtr tenant = tenant_of(exchange);
  return tenant && tenant->data_source == database.name() ? tenant->place : std::string();
}

async<Result<std::vector<Rows>>> execute_in_schema(Exchange& exchange, Database& database,
                                                   std::string schema,
                                                   std::vector<Command> commands) {
  if (!dynamic_cast<Driver*>(&database) || !Syntax::of(database.dialect()).catalog.enter_schema)
    co_return Error(ErrorKind::config,
                    "data source '" + database.name() + "' cannot run a statement in " + schema,
                    "tenantScope=all needs PostgreSQL, MariaDB or MySQL");
  RecallWatch watch(exchange, commands);
  UnitOfWork own;
  UnitOfWork& unit = exchange.unit ? *exchange.unit : own;
  const Result<Transaction*> transaction = co_await join_for(&exchange, unit, database);
  Result<std::vector<Rows>> rows = transaction ? Error() : transaction.error();
  if (transaction)
    rows = co_await static_cast<DriverTransaction*>(*transaction)
               ->execute_for(std::move(commands), watch.cancellation(), std::move(schema));
  if (!rows) {
    unit.mark_rollback_only();
    watch.explain(rows.error());
    co_await own.rollback();
    co_return rows;
  }
  const Result<void> committed = co_await own.commit();
  if (!committed) co_return committed.error();
  co_return rows;
}

}  // namespace drom::sql
