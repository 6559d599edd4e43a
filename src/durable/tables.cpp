#include "durable/tables.hpp"

#include "sql/checkup/checkup.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::durable {
namespace {

// An empty `script` creates nothing.
async<Result<void>> prepare_one(sql::Database& database, const Table& table, std::string script,
                                const std::string& command) {
  Result<sql::CatalogTable> found = co_await sql::read_catalog(database, table.name);
  if (found && found->sql_name.empty()) {
    if (script.empty())
      co_return Error(ErrorKind::config, "table " + table.name + " does not exist",
                      "set createTable=true, or create it with `" + command + "`");
    Result<void> created = co_await database.script(std::move(script));
    if (created) co_return created;
    // PostgreSQL reports a conflict if another process was faster.
    found = co_await sql::read_catalog(database, table.name);
    if (found && found->sql_name.empty()) co_return created;
  }
  if (!found) co_return found.error();
  for (const std::string& column : table.columns) {
    const std::string name = column.substr(0, column.find(' '));
    if (!found->find(name))
      co_return Error(ErrorKind::config, "table " + table.name + " has no column " + name,
                      "`" + command + "` prints the table definition");
  }
  co_return Result<void>();
}

}  // namespace

std::string statement(const sql::Syntax& syntax, std::string text, sql::Words words) {
  return syntax.fill(sql::fill(std::move(text), words), {{"now", syntax.statement_now_ms()}});
}

std::string ddl(const sql::Syntax& syntax, const std::vector<Table>& tables) {
  std::string out;
  for (const Table& table : tables) out += table_ddl(syntax, table);
  return out + syntax.stores.lease_table();
}

async<Result<void>> prepare(sql::Database& database, std::vector<Table> tables, bool create,
                            std::string command) {
  const sql::Syntax& syntax = sql::Syntax::of(database.dialect());
  const Result<void> isolated = co_await sql::require_settings(database);
  if (!isolated) co_return isolated;
  tables.push_back({.name = "drom_lease", .columns = {}});
  for (const Table& table : tables) {
    std::string script;
    if (create)
      script = table.columns.empty() ? syntax.stores.lease_table() : table_ddl(syntax, table);
    Result<void> ready = co_await prepare_one(database, table, std::move(script), command);
    if (!ready) co_return ready;
  }
  co_return Result<void>();
}

std::vector<sql::TableNeed> table_needs(const sql::Database& database,
                                        const std::vector<Table>& tables, bool create,
                                        const std::string& command) {
  const std::string cure = "set createTable=true, or create it with `" + command + "`";
  std::vector<sql::TableNeed> needs = {sql::lease_need(database)};
  needs[0].creates = create;
  needs[0].cure = cure;
  for (const Table& table : tables) {
    needs.push_back({table.name, create, cure});
    needs.back().ddl = table_ddl(sql::Syntax::of(database.dialect()), table);
    for (const std::string& column : table.columns)
      needs.back().columns.push_back(column.substr(0, column.find(' ')));
  }
  return needs;
}

void add_tables_check(BuildContext& context, sql::Database& database,
                      const std::vector<Table>& tables, bool create, const std::string& command,
                      std::string subject, const Location& where) {
  sql::add_table_check(context, database, std::move(subject), where,
                       table_needs(database, tables, create, command));
}

}  // namespace drom::durable
