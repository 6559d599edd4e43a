// On PostgreSQL the last statement of a transaction travels with the COMMIT, or with those before it,
// which saves a round trip. Event loop thread only.
#pragma once

#include <functional>
#include <optional>

#include "drom/spi/scope.hpp"
#include "drom/sql/database.hpp"

namespace drom::sql {

// Leaves `command` to the commit of the unit, which fails if the command does. `done` gets the
// command's own outcome, and can change its error. False: the caller has to run it.
bool run_with_commit(UnitOfWork& unit, Database& database, Command& command,
                     std::function<void(Result<Rows>&)> done);

// The same for the running step, if that is the last of its block and only changes rows. An
// error still names this step. `take` runs after the commit and must not fail the exchange.
bool run_with_commit(Exchange& exchange, Database& database, const Scope& scope, Command& command,
                     std::function<void(Exchange&, Rows)> take = nullptr);

// For a query that has to run after all statements of the exchange's unit: it ends each of their trips.
void follow_statements(Exchange& exchange, Database& database, std::string query);
// The result of that query. None if a statement has come after it, so that the caller has to run it.
std::optional<Rows> end_following(Exchange& exchange, Database& database);

}  // namespace drom::sql
