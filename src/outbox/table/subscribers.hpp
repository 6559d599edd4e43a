// The named subscribers of an outbox. Each has a queue of its own, an ordinary outbox table beside
// that of the events: outbox_orders__billing. Whether a subscriber exists is whether its table
// does, so that it can come and go while relays run. Shard thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "drom/rt/async.hpp"
#include "outbox/table/sql.hpp"

namespace drom::outbox {

// The name as it stands in the table's: lower-case letters and digits.
Result<std::string> checked_subscriber(std::string_view name);
// `subscriber` is a checked name.
std::string subscriber_table(std::string_view table, std::string_view subscriber);

// Who gets the events of `table`, by name.
async<Result<std::vector<std::string>>> subscribers(sql::Database& database, std::string table);
// Their tables. An error when there is none: an event that went to nobody would be lost.
async<Result<std::vector<std::string>>> subscriber_tables(sql::Database& database,
                                                          std::string table);

// Copies the unsent rows $1 of the outbox to `to`, in their order; $2, $3 and $4 are those of
// Statements::mark_sent.
std::string copy_statement(const Syntax& syntax, const TableShape& from, const std::string& to);
// Copies the rows $1 of a table of log mode, which have no state.
std::string copy_log_statement(const std::string& from, const std::string& to);

// Ends a subscriber: its table goes, with what it has not been sent.
async<Result<void>> drop_queue(sql::Database& database, std::string queue);

}  // namespace drom::outbox
