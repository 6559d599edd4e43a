#include "sql/dialect/catalog.hpp"

#include "drom/model/headers.hpp"
#include "sql/schemas.hpp"

namespace drom::sql {
namespace {

bool is_true(const Value& value) { return value == Value(true) || value == Value(1); }

}  // namespace

TableName::TableName(std::string table, char quote) {
  std::erase(table, quote);
  const size_t dot = table.find('.');
  if (dot != std::string::npos) schema = table.substr(0, dot);
  name = table.substr(dot + 1);
}

const CatalogColumn* CatalogTable::find(std::string_view name) const {
  for (const CatalogColumn& column : columns)
    if (column.name == name) return &column;
  for (const CatalogColumn& column : columns)
    if (iequals(column.name, name)) return &column;
  return nullptr;
}

Command explain_plainly(Command statement) {
  return {"EXPLAIN " + statement.sql, std::move(statement.params)};
}

async<Result<void>> require_settings(Database& database) {
  const Piece<0>& query = Syntax::of(database.dialect()).catalog.lacks_setting;
  if (!query) co_return Result<void>();
  const Result<Rows> cure = co_await database.execute(query(), List());
  if (!cure) co_return cure.error();
  if (cure->rows.empty()) co_return Result<void>();
  co_return Error(
      ErrorKind::config,
      "data source '" + database.name() + "' is not ready: " + cure->rows[0].back().to_text(),
      "run this once: " + cure->rows[0][0].to_text());
}

async<Result<bool>> table_exists(Database& database, std::string table, std::string owner) {
  Command query = Syntax::of(database.dialect()).catalog.exists(table, owner);
  Result<Rows> rows = co_await database.execute(std::move(query.sql), std::move(query.params));
  if (!rows) co_return std::move(rows.error());
  co_return !rows->rows.empty();
}

async<Result<CatalogTable>> read_catalog(Database& database, std::string table) {
  const CatalogSql& catalog = Syntax::of(database.dialect()).catalog;
  Command query = catalog.columns(table);
  Result<Rows> rows = co_await database.execute(std::move(query.sql), std::move(query.params));
  if (!rows) co_return std::move(rows.error());
  CatalogTable out;
  for (const List& row : rows->rows) {
    if (out.sql_name.empty()) out.sql_name = catalog.sql_name(table, row[0].to_text());
    CatalogColumn column;
    column.name = row[1].to_text();
    column.type = row[2].to_text();
    column.kind = catalog.kind(column.type);
    column.generated = is_true(row[3]);
    column.collation = row[4].to_text();
    out.columns.push_back(std::move(column));
  }
  co_return out;
}

async<Result<std::vector<CatalogIndex>>> read_indexes(Database& database, std::string sql_name) {
  Command command = Syntax::of(database.dialect()).catalog.indexes(std::move(sql_name));
  Result<Rows> rows = co_await database.execute(std::move(command.sql), std::move(command.params));
  if (!rows) co_return std::move(rows.error());
  std::vector<CatalogIndex> out;
  for (const List& row : rows->rows)
    out.push_back({row[2].to_text(), !row[1].is_null(), is_true(row[3]), row[4].to_text()});
  co_return out;
}

async<Result<std::vector<std::string>>> table_suffixes(Database& database, std::string prefix,
                                                       std::string owner) {
  const std::string name = without_schema(prefix);
  Command query = Syntax::of(database.dialect()).catalog.tables(prefix, owner);
  Result<Rows> rows = co_await database.execute(std::move(query.sql), std::move(query.params));
  if (!rows) co_return std::move(rows.error());
  std::vector<std::string> out;
  for (const List& row : rows->rows) out.push_back(row[0].to_text().substr(name.size()));
  co_return out;
}

async<Result<SchemaTables>> own_tables(Database& database) {
  const Syntax& syntax = Syntax::of(database.dialect());
  const Result<Rows> rows = co_await database.execute(syntax.catalog.own_tables(), List());
  if (!rows) co_return rows.error();
  SchemaTables out;
  for (const List& row : rows->rows) out[row[0].to_text()].insert(row[1].to_text());
  if (!syntax.search_path)
    std::erase_if(out, [](const auto& one) {
      return !one.first.empty() && one.second.contains("drom_lease");
    });
  co_return out;
}

}  // namespace drom::sql
