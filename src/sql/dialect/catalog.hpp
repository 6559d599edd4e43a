// Reads tables, columns and indexes from a database's catalog. Tables are `name` or `schema.name`.
// Each call runs one statement and returns its error. Event loop thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/dialect/syntax.hpp"

namespace drom::sql {

struct CatalogColumn {
  std::string name;
  std::string type;  // as the database prints it
  ColumnKind kind = ColumnKind::unknown;
  bool generated = false;
  std::string collation;  // MySQL only
};

struct CatalogTable {
  std::string sql_name;  // quoted where it must be; empty: there is no such table
  std::vector<CatalogColumn> columns;

  // By the exact name, else ignoring case; null if there is no such column.
  const CatalogColumn* find(std::string_view name) const;
};

struct CatalogIndex {
  std::string first_column;
  bool partial = false;
  bool unique_column = false;  // the index is unique and has no other column
  std::string second_column;
};

// `owner` is the table that it serves, if any. PostgreSQL's search path can also lead to a table
// that serves the owner's namesake in another schema, and that one does not count.
async<Result<bool>> table_exists(Database& database, std::string table,
                                 std::string owner = std::string());
// Tries the exact spelling of `table` first, then the one that the database folds it to.
async<Result<CatalogTable>> read_catalog(Database& database, std::string table);
// `sql_name` is the table as it appears in statements.
async<Result<std::vector<CatalogIndex>>> read_indexes(Database& database, std::string sql_name);
// The rest of each table name that begins with `prefix`, sorted. `owner`: see table_exists().
async<Result<std::vector<std::string>>> table_suffixes(Database& database, std::string prefix,
                                                       std::string owner = std::string());

}  // namespace drom::sql
