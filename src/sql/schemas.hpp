// Finds our tables in all schemas of a database server, and reaches those that its sessions do not see.
// For the commands of operators. Event loop thread only.
#pragma once

#include <map>
#include <set>

#include "drom/sql/database.hpp"

namespace drom::sql {

// The tables `drom_*` and the outboxes that the login can read, by schema. Those that need no
// schema in a statement are under "". Of MariaDB and MySQL, a database with leases of its own is
// another application's, and is left out.
using SchemaTables = std::map<std::string, std::set<std::string>>;
async<Result<SchemaTables>> own_tables(Database& database);

// PostgreSQL: `database` with `schema` first on the search path, under the name `@schema`. It
// borrows the sessions of `database`, which outlives it.
std::shared_ptr<Database> in_schema(Database& database, const std::string& schema);

}  // namespace drom::sql
