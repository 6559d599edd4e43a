// Keeps the leases of tables apart that have one name in several schemas, and share one drom_lease
// through PostgreSQL's search_path. Event loop thread.
#pragma once

#include <string>

#include "drom/sql/database.hpp"

namespace drom::sql {

// What precedes the resources of `table` in drom_lease: "SCHEMA." if it is named without its schema,
// and drom_lease is in another one. Else "".
async<Result<std::string>> lease_prefix(Database& database, std::string table);

}  // namespace drom::sql
