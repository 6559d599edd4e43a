// The order in which a relay reads the rows of a foreign table: by its counter, else by the time of
// creation, else none. Event loop thread.
#pragma once

#include <optional>

#include "drom/rt/async.hpp"
#include "outbox/table/shape.hpp"
#include "sql/dialect/catalog.hpp"

namespace drom::outbox {

// For a table without a counter: sets TableShape::order and by_rowid, which depend on how the
// table is stored and indexed.
async<Result<TableShape>> choose_order(sql::Database& database, TableShape shape);

// True for an index on the marker and then the time, in which the due rows lie together in order.
bool orders_due_rows(const TableShape& shape, const sql::CatalogIndex& index);

// What the table cannot guarantee: an order, or that an id names one row.
async<std::vector<Error>> order_warnings(sql::Database& database, TableShape shape);

// Fails if nothing orders the rows, although the route asks for an order.
Result<void> require_order(const Syntax& syntax, const TableShape& shape);

}  // namespace drom::outbox
