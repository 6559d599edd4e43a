// Compares a shape with the real table: which names and kinds the columns have, and what is missing
// with the DDL that mends it. At the start, and again when a statement finds a column gone. May
// wait for the database; shard thread.
#pragma once

#include "drom/rt/async.hpp"
#include "outbox/table/shape.hpp"

namespace drom::outbox {

// Creates what is missing when `create` is set (a foreign table never, its companions yes) and
// returns the resolved shape; afterwards every statement of the shape works.
async<Result<TableShape>> prepare_shape(sql::Database& database, TableShape shape, SentPolicy sent,
                                        bool create);

// After a failed statement: an error of kind config when the table has lost what the shape needs,
// else `failure` as it is.
async<Error> explain(sql::Database& database, TableShape shape, SentPolicy sent, Error failure);

}  // namespace drom::outbox
