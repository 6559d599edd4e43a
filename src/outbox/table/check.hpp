// Resolves a shape against the real table: finds column names and kinds, and reports missing parts
// with the DDL that adds them. Runs at startup and when a statement misses a column. Can wait for
// the database; event loop thread.
#pragma once

#include "drom/rt/async.hpp"
#include "outbox/table/shape.hpp"

namespace drom::outbox {

// Returns the resolved shape, for which every statement works. With `create`, creates missing
// tables; for a foreign table, only its companions.
async<Result<TableShape>> prepare_shape(sql::Database& database, TableShape shape, SentPolicy sent,
                                        bool create);

// What the owner of a foreign table should know, at the start and from `drom outbox verify`.
async<std::vector<Error>> table_warnings(sql::Database& database, TableShape shape);
// Whether the table has other columns, or kinds of them, than when `shape` was resolved.
async<Result<bool>> was_altered(sql::Database& database, TableShape shape);
// Fails if a relay would skip rows of this table, or mix up the order that its route asks for.
async<Result<void>> refuse_unsafe_table(sql::Database& database, TableShape shape);

// For a shape that counts_events().
Error counter_warning(sql::Dialect dialect, const TableShape& shape);

// After a failed statement: an error of kind config when the table has lost what the shape needs,
// else `failure` as it is.
async<Error> explain(sql::Database& database, TableShape shape, SentPolicy sent, Error failure);

}  // namespace drom::outbox
