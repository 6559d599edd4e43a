// with_connection(): a program's function on the connection of a route's transaction.
#include "base/thrown.hpp"
#include "drom/sql/own_connection.hpp"
#include "sql/driver.hpp"

namespace drom::sql {
namespace {

template <class Connection>
async<Result<void>> lend_as(Dialect dialect, Exchange& exchange, Database& database,
                            cpp_detail::Callback<void(Connection*)> work) {
  if (database.dialect() != dialect || !dynamic_cast<Driver*>(&database))
    co_return Error(ErrorKind::bug, "the function takes a connection of " +
                                        std::string(to_string(dialect)) + ", which data source '" +
                                        database.name() + "' does not have");
  if (!exchange.unit)
    co_return Error(ErrorKind::bug, "the message is in no transaction",
                    "call with_connection() in handle() or in transacted()");
  const Result<Transaction*> transaction = co_await join(*exchange.unit, database);
  const DriverTransaction::Borrower guarded = [&work](void* connection) -> Result<void> {
    try {
      work(static_cast<Connection*>(connection));
      return {};
    } catch (...) {
      return caught_error("the function threw");
    }
  };
  Result<void> done = transaction ? Result<void>() : transaction.error();
  if (done) done = co_await static_cast<DriverTransaction*>(*transaction)->lend(guarded);
  if (!done) exchange.unit->mark_rollback_only();
  co_return done;
}

}  // namespace

async<Result<void>> with_connection(Exchange& exchange, Database& database,
                                    cpp_detail::Callback<void(pg_conn*)> work) {
  // lint: allow(dialect) the type of the handle names it
  return lend_as<pg_conn>(Dialect::postgres, exchange, database, std::move(work));
}

async<Result<void>> with_connection(Exchange& exchange, Database& database,
                                    cpp_detail::Callback<void(sqlite3*)> work) {
  // lint: allow(dialect) the same
  return lend_as<sqlite3>(Dialect::sqlite, exchange, database, std::move(work));
}

}  // namespace drom::sql
