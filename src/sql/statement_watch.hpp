// An attachment by which a proof sees the statements that a C++ function runs for an exchange. Event loop thread only.
#pragma once

#include "drom/sql/database.hpp"

namespace drom::sql {

struct StatementWatch {
  // In place of execute_all().
  std::function<async<Result<std::vector<Rows>>>(Exchange&, Database&, std::vector<Command>)> run;
};

}  // namespace drom::sql
