// The order in which a relay reads the rows of a foreign table: by its counter, else by the time of
// creation, else none. Event loop thread.
#pragma once

#include <optional>

#include "drom/rt/async.hpp"
#include "outbox/table/shape.hpp"

namespace drom::outbox {

// For a table without a counter: sets TableShape::order and by_rowid, which depend on how the
// table is stored and indexed.
async<Result<TableShape>> choose_order(sql::Database& database, TableShape shape);

// What the table cannot guarantee: an order, or that an id names one row.
async<std::vector<Error>> order_warnings(sql::Database& database, TableShape shape);

// The DDL that adds a counter column.
std::string counter_ddl(const Syntax& syntax, const std::string& sql_table, std::string_view name);

}  // namespace drom::outbox
