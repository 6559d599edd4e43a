// What the tables of durable state share: column types, the database's clock, and creation at the
// start. Times are milliseconds since 1970 in bigint columns, which every dialect can index and
// compare without a function. Event loop thread.
#pragma once

#include "sql/column.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom {
class BuildContext;
struct Location;
}  // namespace drom

namespace drom::durable {

// SQL for the database's time. Unlike Syntax::now_ms, it advances inside a transaction. It is
// constant within a statement on the servers, so a comparison with it can use an index.
std::string now_ms(const sql::Syntax& syntax);

// Syntax::fill() with these further words:
//   {now}      now_ms()
//   {name}     a text of up to 200 characters that compares exactly and can be indexed
//   {key}      the same with 500 characters
//   {binary}   up to 1000 bytes that can be indexed
//   {long}     a text of any length        {blob}     bytes of any length
//   {serial}   a generated primary key     {options}  follows the columns of a table
std::string statement(const sql::Syntax& syntax, std::string text, sql::Words words = {});

struct Table {
  struct Index {
    std::string suffix;
    std::string columns;
    std::string where = {};  // only saves space: MySQL has no partial indexes
    bool unique = false;
  };
  std::string name;
  std::vector<std::string> columns;  // "size bigint NOT NULL", with the words of statement()
  std::string primary_key = {};      // empty with a {serial} column
  std::vector<Index> indexes = {};
};

// Creates the tables and drom_lease if they do not exist.
std::string ddl(const sql::Syntax& syntax, const std::vector<Table>& tables);

// Checks that the tables and drom_lease exist with all columns; with `create`, it makes missing
// ones. Safe in several processes at once. Hints name `command`, which prints the definitions.
async<Result<void>> prepare(sql::Database& database, std::vector<Table> tables, bool create,
                            std::string command);

// What prepare() needs, for `drom doctor`.
void add_tables_check(BuildContext& context, sql::Database& database,
                      const std::vector<Table>& tables, bool create, const std::string& command,
                      std::string subject, const Location& where);

using sql::integer;
inline Value blob(std::string bytes) { return Bytes(std::move(bytes)); }

}  // namespace drom::durable
