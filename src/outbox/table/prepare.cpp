#include "outbox/table/prepare.hpp"

#include "base/error_reason.hpp"
#include "outbox/table/dialect/outbox_sql.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/lease/leases.hpp"
#include "sql/schemas.hpp"

namespace drom::outbox {
namespace {

Error unusable_table(const std::string& table, const Error& cause) {
  return Error(ErrorKind::config,
               "table " + table + " is not an outbox that we can work with: " + cause.what,
               "`drom outbox init` prints the table definition");
}

}  // namespace

async<Result<void>> prepare_tables(sql::Database& database, std::string table, bool create,
                                   std::string owner) {
  const Statements statements = make_statements(database.dialect(), table, SentPolicy::mark);
  Result<bool> outbox = co_await sql::table_exists(database, table, owner);
  if (!outbox) co_return std::move(outbox.error());
  if (!*outbox) {
    if (!create)
      co_return with_reason(ErrorReason::missing,
                            Error(ErrorKind::config, "table " + table + " does not exist",
                                  "set createTable=true, or create it with `drom outbox init`"));
    const bool is_queue = !owner.empty() && owner != table;
    const std::string name = is_queue ? sql::in_store_schema(database, table) : table;
    Result<void> created = co_await database.script(outbox_ddl(database.dialect(), name));
    if (!created) {
      // Another process may have created it in between; PostgreSQL then reports a conflict.
      Result<bool> there = co_await sql::table_exists(database, table, owner);
      if (!there) co_return std::move(there.error());
      if (!*there) co_return created;
    }
  }
  const Result<void> leases = co_await sql::prepare_leases(database, create);
  if (!leases) co_return leases;
  if (const auto check = OutboxSql::of(Syntax::of(database.dialect())).check_table) {
    Result<void> fits = co_await check(database, table);
    if (!fits) co_return fits;
  }
  // An empty read checks that all columns exist.
  List params;
  params.push_back(id_list(database.dialect(), {}));
  params.push_back("[]");
  params.push_back(0);
  Result<sql::Rows> probe = co_await database.execute(statements.read_all, std::move(params));
  if (!probe && is_known_refusal(probe.error())) co_return unusable_table(table, probe.error());
  if (!probe) co_return std::move(probe.error());
  co_return Result<void>();
}

}  // namespace drom::outbox
