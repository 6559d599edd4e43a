// Reads the definitions in an SQLite file, and neither changes it nor leaves files beside it.
// Blocks; any thread.
#pragma once

#include <string>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::sql {

// The CREATE statements, in an order in which they can run.
Result<std::vector<std::string>> read_sqlite_schema(const std::string& file);

}  // namespace drom::sql
