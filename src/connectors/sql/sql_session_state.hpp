// Statements that leave state in a pooled connection. The state ends with its transaction unless the
// data source has cleanSessions: false. Event loop thread only.
#pragma once

#include "connectors/sql/sql_text.hpp"

namespace drom::sqlc {

// Load time. Fills the members of SqlText about state, as far as its words tell.
void plan_session_state(SqlText& text, const sql::Database& database);
// Adds what the open database tells, such as the definitions of the functions that `text` calls.
// `is_followed`: a later statement of the message can rely on the state.
async<> learn_session_state(SqlText& text, sql::Database& database, bool is_followed);

// Before and after the statement.
Result<void> check_session_state(const SqlText& text, const SqlInput& input);
Result<void> check_left_state(const SqlText& text, const sql::Rows& rows, const Exchange& exchange,
                              const EvalScope& scope);

}  // namespace drom::sqlc
