// Makes the tables of an outbox ready for a relay or a writer. Event loop thread.
#pragma once

#include <string>

#include "drom/sql/database.hpp"

namespace drom::outbox {

// Creates the tables when they do not exist and `create` is set, and checks that they have the
// columns we need. Errors of kind config say what to do. `owner`: the outbox of a subscriber's table.
async<Result<void>> prepare_tables(sql::Database& database, std::string table, bool create,
                                   std::string owner = std::string());

}  // namespace drom::outbox
