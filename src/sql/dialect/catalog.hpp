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
  std::string collation;  // MySQL and SQL Server only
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

// `name` or `schema.name`, without the character `quote`.
struct TableName {
  explicit TableName(std::string table, char quote = '\0');
  Value schema;  // null if it has none
  std::string name;
};

// The queries of a dialect, as Syntax::catalog. The functions below explain their arguments.
struct CatalogSql {
  ColumnKind (&kind)(std::string_view type);
  Command (&exists)(const std::string& table, const std::string& owner);
  Command (&tables)(const std::string& prefix, const std::string& owner);
  // Returns the table as `found`, and name, type, whether it is generated, collation.
  Command (&columns)(const std::string& table);
  std::string (&sql_name)(const std::string& table, const std::string& found);
  // Returns name, condition or null, first column, whether that alone is unique, second column.
  Command (&indexes)(std::string sql_name);
  // If the catalog hides tables without a grant: the type of the error for one that is missing.
  Piece<0> no_such_table;
  Flag ignores_case;    // of the names of tables
  Piece<0> own_tables;  // schema and name, for own_tables()
  Piece<0> own_name;    // of the database of the connection, or the path of its file
  // In a transaction, the statements between these two run in the schema $1. Empty: none can.
  Piece<0> enter_schema;
  Piece<0> leave_schema;
  Command (&explain)(Command statement);
  // Returns the cure and the reason for each setting of the database that the stores lack.
  Piece<0> lacks_setting;
  Piece<0> checked_at_commit;  // the names of the tables that have a deferred constraint
  // What can link statements with the words $1, each between blanks, to tables that they do not name.
  // Returns a name, a column if only a change of that one counts, the cause, and 1 if it can also reach
  // the engine's tables; those come first. It finds all links only where Syntax::pipelines holds.
  Piece<0> links;
  Piece<0> newest_trigger;  // a value that changes with each new one. Empty: `links` is as cheap.
  // Has a row if the table $1 can give a new row the number of a deleted one. Empty: none does.
  Piece<0> reuses_numbers;

  // For `drom prove`. An embedded database needs only the first.
  Piece<0> all_columns;   // schema, table, column, type
  Piece<2> earlier;       // the time {0} less {1} milliseconds, unless it is `never`
  Piece<0> counters;      // the name and the handle of all that generates ids
  Piece<2> skip_numbers;  // advances the one with the handle {0}, which is {1} in quotes
  Piece<0> url_scheme;
  Piece<1> url_database;  // a parameter that names the database; else the path does
  Piece<1> after_create;
  Piece<1> before_drop;
  Piece<1> drop_database;
};
extern const CatalogSql kSqliteCatalog, kPostgresCatalog, kMysqlCatalog, kSqlserverCatalog;
Command explain_plainly(Command statement);

// Fails with the cure if the database lacks a setting, such as snapshots for reads.
async<Result<void>> require_settings(Database& database);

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
