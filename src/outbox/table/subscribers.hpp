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
// `registered` leaves out tables that only look like a subscriber's, and can find none. `all` fails
// if there is none, because the events would be lost. Both fail if this user cannot see a
// subscriber's table.
enum class Listing : uint8_t { all, registered };
async<Result<std::vector<std::string>>> subscriber_tables(sql::Database& database,
                                                          std::string table, Listing listing);
// Records a subscriber's table in drom_lease, which every relay can read. The catalogue of MySQL
// hides the tables for which a user has no grant.
std::string registration_sql(sql::Dialect dialect, const std::string& queue);
// The resources in drom_lease that start with `prefix`.
async<Result<std::vector<std::string>>> lease_resources(sql::Database& database,
                                                        std::string prefix);

// Copies the unsent rows $1 of the outbox to `to`, in their order; $2, $3 and $4 are those of
// Statements::mark_sent.
std::string copy_statement(const Syntax& syntax, const TableShape& from, const std::string& to);
// Copies the rows $1 in any state, or those of a table of log mode, which have none.
std::string copy_rows_statement(const Syntax& syntax, const std::string& from,
                                const std::string& to);

// Removes a subscriber by dropping its table, including unsent events.
async<Result<void>> drop_queue(sql::Database& database, std::string queue);

}  // namespace drom::outbox
