// Keeps the leases of tables apart that have one name in several schemas, and share one drom_lease
// through PostgreSQL's search_path. Releases up to 0.2.0 know only the bare name. Event loop thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/sql/database.hpp"

namespace drom::sql {

// What precedes the resources of `table` in drom_lease: "SCHEMA." if it is named without its schema,
// and drom_lease is in another one. Else "".
async<Result<std::string>> lease_prefix(Database& database, std::string table);

// Whether a process of an earlier release works under the bare name `resource`. PostgreSQL only.
async<Result<bool>> earlier_release_holds(Database& database, std::string resource);
inline constexpr std::string_view kStandsBack =
    "stands back while a process of release 0.2.0 or earlier works on a table of this name, since "
    "that release does not tell schemas apart; upgrade or stop it, also if it is for another schema";

// lease_prefix() for those who only look: "" while an earlier release holds `resource`.
async<Result<std::string>> lease_prefix_in_use(Database& database, std::string table,
                                               std::string resource);

}  // namespace drom::sql
