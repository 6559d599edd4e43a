// Puts durable sagas on the WorkBoard, one store for each service. Nothing is created or changed by
// finding them, and a database without their tables has none. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "drom/sql/database.hpp"

namespace drom::saga {

// What an operator calls the target that a stored definition names by a key.
using TargetNames = std::function<std::string(const std::string& key)>;

// `database` and `clock` outlive the board.
void add_store(Lifetime& engine, sql::Database& database, Clock& clock, const std::string& service,
               TargetNames targets);
// All services that the database holds.
void add_stores_of(Lifetime& engine, sql::Database& database, Clock& clock);

}  // namespace drom::saga
