// What the tables of durable state share: the database's clock, and creation at the start. Times
// are milliseconds since 1970 in bigint columns, which every dialect can index and compare without
// a function. Event loop thread.
#pragma once

#include "sql/column.hpp"
#include "sql/dialect/table.hpp"

namespace drom {
class BuildContext;
struct Location;
namespace sql {
struct TableNeed;
}
}  // namespace drom

namespace drom::durable {

// Syntax::fill(), in which {now} is Syntax::statement_now_ms.
std::string statement(const sql::Syntax& syntax, std::string text, sql::Words words = {});

using sql::Table;

// Creates the tables and drom_lease if they do not exist.
std::string ddl(const sql::Syntax& syntax, const std::vector<Table>& tables);

// Checks that the tables and drom_lease exist with all columns; with `create`, it makes missing
// ones. Safe in several processes at once. Hints name `command`, which prints the definitions.
async<Result<void>> prepare(sql::Database& database, std::vector<Table> tables, bool create,
                            std::string command);

// What prepare() needs, for `drom doctor`: drom_lease, and then the tables.
std::vector<sql::TableNeed> table_needs(const sql::Database& database,
                                        const std::vector<Table>& tables, bool create,
                                        const std::string& command);
void add_tables_check(BuildContext& context, sql::Database& database,
                      const std::vector<Table>& tables, bool create, const std::string& command,
                      std::string subject, const Location& where);

using sql::integer;
inline Value blob(std::string bytes) { return Bytes(std::move(bytes)); }

}  // namespace drom::durable
