// Shows the readers that a database holds to commands that have no route file. Event loop thread.
#pragma once

#include <set>
#include <string>

#include "drom/spi/build_context.hpp"
#include "drom/sql/database.hpp"

namespace drom::capture {

void add_stores_among(Lifetime& engine, sql::Database& database, Clock& clock,
                      const std::set<std::string>& tables);

}  // namespace drom::capture
