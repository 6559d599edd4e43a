// SQL functions for rows that are named by a value of any type. drom_unquote(x) is the inverse of
// SQLite's quote(). drom_hash(x) is a hash of a value, with 53 bits; it is stored and never changes.
#pragma once

struct sqlite3;

namespace drom::sql {

void add_name_functions(sqlite3* db);

}  // namespace drom::sql
