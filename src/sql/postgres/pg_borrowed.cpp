// Connections of libpq that the program lends to the engine, and the engine to the program.
#include <libpq-fe.h>

#include "base/text.hpp"
#include "rt/worker_pool.hpp"
#include "sql/borrowed.hpp"
#include "sql/postgres/pg_connection.hpp"
#include "sql/postgres/pg_error.hpp"

namespace drom::sql {

async<Result<void>> PgConnection::lend(const std::function<Result<void>(void*)>& work) {
  PGconn* const handle = handle_.get();
  busy_ = true;
  needs_cleaning_ |= named_ && !cleaning_.empty();
  if (!PQexitPipelineMode(handle) || PQsetnonblocking(handle, 0) != 0) co_return lost();
  Result<void> done;
  const std::function<void()> job = [&] { done = work(handle); };
  co_await run_on_worker(job);
  if (PQstatus(handle) == CONNECTION_BAD) co_return lost();
  if (PQsetnonblocking(handle, 1) != 0 || !PQenterPipelineMode(handle))
    co_return done ? lost() : done;
  busy_ = false;
  co_return done;
}

Result<void> run_borrowed(pg_conn* connection, const Command& command) {
  const auto lost = [&] {
    return pg_not_connected("the connection does not work", PQerrorMessage(connection), "");
  };
  if (PQstatus(connection) != CONNECTION_OK) return lost();
  if (PQtransactionStatus(connection) == PQTRANS_IDLE) return no_open_transaction();
  // PQexecParams() would drop the result of that statement, and so its error.
  if (PQtransactionStatus(connection) == PQTRANS_ACTIVE)
    return Error(ErrorKind::bug, "the connection is busy with another statement",
                 "read all its results first");
  const char* const encoding = PQparameterStatus(connection, "client_encoding");
  const bool keeps_utf8 = !encoding || is_among(encoding, {"UTF8", "UNICODE", "SQL_ASCII"});
  std::vector<const char*> values;
  std::vector<int> sizes, formats;
  for (const Value& value : command.params) {
    if (!keeps_utf8 && value.is_text() &&
        std::ranges::any_of(value.raw(), [](unsigned char c) { return c > 127; }))
      return Error(ErrorKind::config,
                   std::string("the event is in UTF-8, but the connection in ") + encoding,
                   "set client_encoding=UTF8");
    values.push_back(value.is_text() ? value.as_text()->c_str() : value.raw().data());
    sizes.push_back(static_cast<int>(value.raw().size()));
    formats.push_back(value.is_bytes() ? 1 : 0);
  }
  const std::unique_ptr<PGresult, decltype(&PQclear)> answer(
      PQexecParams(connection, command.sql.c_str(), static_cast<int>(values.size()), nullptr,
                   values.data(), sizes.data(), formats.data(), 0),
      PQclear);
  if (PQresultStatus(answer.get()) == PGRES_COMMAND_OK) return {};
  const auto field = [&](int code) {
    return Value(PQresultErrorField(answer.get(), code)).to_text();
  };
  if (field(PG_DIAG_SQLSTATE).empty()) return lost();
  return pg_error(field(PG_DIAG_SQLSTATE), field(PG_DIAG_MESSAGE_PRIMARY),
                  field(PG_DIAG_MESSAGE_HINT));
}

}  // namespace drom::sql
