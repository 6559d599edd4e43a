// The processes that work on the databases of an engine, from their leases. Home thread only.
#pragma once

#include "drom/sql/database.hpp"

namespace drom::admin {

// With `with_self` this process is listed, also if it holds no lease.
async<Result<Value>> read_nodes(std::vector<sql::Database*> databases, bool with_self);

}  // namespace drom::admin
