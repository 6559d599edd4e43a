// The named subscribers of an outbox. Each has its own queue, an ordinary outbox table such as
// outbox_orders__billing. A subscriber exists exactly when its table does, so it can be added or
// removed while relays run. Event loop thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/rt/async.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

// Returns the name as it appears in the table name: lower-case letters and digits.
Result<std::string> checked_subscriber(std::string_view name);
// `subscriber` is a checked name.
std::string subscriber_table(std::string_view table, std::string_view subscriber);

async<Result<std::vector<std::string>>> subscribers(sql::Database& database, std::string table);
// Fails if there is no subscriber, because the events would be lost.
async<Result<std::vector<std::string>>> subscriber_tables(sql::Database& database,
                                                          std::string table);

// Copies the unsent rows $1 of the outbox to `to`, in their order; $2, $3 and $4 are those of
// Statements::mark_sent.
std::string copy_statement(const Syntax& syntax, const TableShape& from, const std::string& to);
// Copies the rows $1 of a table of log mode, which have no state.
std::string copy_log_statement(const std::string& from, const std::string& to);

// Removes a subscriber by dropping its table, including unsent events.
async<Result<void>> drop_queue(sql::Database& database, std::string queue);

}  // namespace drom::outbox
