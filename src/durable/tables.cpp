#include "durable/tables.hpp"

#include "sql/checkup/checkup.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/leases.hpp"

namespace drom::durable {
namespace {

std::string table_ddl(const sql::Syntax& syntax, const Table& table) {
  std::string body, after;
  for (const std::string& column : table.columns)
    body += (body.empty() ? "\n  " : ",\n  ") + column;
  if (!table.primary_key.empty()) body += ",\n  PRIMARY KEY (" + table.primary_key + ")";
  for (const Table::Index& index : table.indexes) {
    const std::string kind = index.unique ? "UNIQUE INDEX " : "INDEX ";
    const std::string name = table.name + "_" + index.suffix;
    if (syntax.mysql()) {
      body += ",\n  " + kind + name + " (" + index.columns + ")";
    } else {
      after += "CREATE " + kind + "IF NOT EXISTS " + name + " ON " + table.name + " (" +
               index.columns + ")" + (index.where.empty() ? "" : " WHERE " + index.where) + ";\n";
    }
  }
  return statement(
      syntax, "CREATE TABLE IF NOT EXISTS " + table.name + " (" + body + "\n){options};\n" + after);
}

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

std::string now_ms(const sql::Syntax& syntax) {
  if (syntax.postgres()) return "(extract(epoch FROM statement_timestamp()) * 1000)::bigint";
  return syntax.now_ms();
}

std::string statement(const sql::Syntax& syntax, std::string text, sql::Words words) {
  const auto by_dialect = [&](const char* sqlite, const char* postgres, const char* mysql) {
    return syntax.sqlite() ? sqlite : syntax.postgres() ? postgres : mysql;
  };
  return syntax.fill(
      sql::fill(std::move(text), words),
      {{"now", now_ms(syntax)},
       {"name", by_dialect("text", "text", "varchar(200){exact}")},
       {"key", by_dialect("text", "text", "varchar(500){exact}")},
       // utf8mb4_bin ignores trailing blanks.
       {"exact", " /*M! COLLATE utf8mb4_nopad_bin */ /*!80017 COLLATE utf8mb4_0900_bin */"},
       {"binary", by_dialect("blob", "bytea", "varbinary(1000)")},
       {"long", by_dialect("text", "text", "longtext")},
       {"blob", by_dialect("blob", "bytea", "longblob")},
       {"serial", by_dialect("integer PRIMARY KEY AUTOINCREMENT",
                             "bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
                             "bigint AUTO_INCREMENT PRIMARY KEY")},
       {"options", by_dialect("", " WITH (fillfactor = 70, autovacuum_vacuum_scale_factor = 0.02)",
                              " ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin")}});
}

std::string ddl(const sql::Syntax& syntax, const std::vector<Table>& tables) {
  std::string out;
  for (const Table& table : tables) out += table_ddl(syntax, table);
  return out + sql::lease_ddl(syntax);
}

async<Result<void>> prepare(sql::Database& database, std::vector<Table> tables, bool create,
                            std::string command) {
  const sql::Syntax& syntax = sql::Syntax::of(database.dialect());
  tables.push_back({.name = "drom_lease", .columns = {}});
  for (const Table& table : tables) {
    std::string script;
    if (create) script = table.columns.empty() ? sql::lease_ddl(syntax) : table_ddl(syntax, table);
    Result<void> ready = co_await prepare_one(database, table, std::move(script), command);
    if (!ready) co_return ready;
  }
  co_return Result<void>();
}

void add_tables_check(BuildContext& context, sql::Database& database,
                      const std::vector<Table>& tables, bool create, const std::string& command,
                      std::string subject, const Location& where) {
  const std::string cure = "set createTable=true, or create it with `" + command + "`";
  std::vector<sql::TableNeed> needs = {{"drom_lease", create, cure}};
  for (const Table& table : tables) {
    needs.push_back({table.name, create, cure});
    for (const std::string& column : table.columns)
      needs.back().columns.push_back(column.substr(0, column.find(' ')));
  }
  sql::add_table_check(context, database, std::move(subject), where, std::move(needs));
}

}  // namespace drom::durable
