// Isolation levels in standard SQL.
#pragma once

#include "drom/rt/unit_of_work.hpp"

namespace drom::sql {

// What follows BEGIN or SET TRANSACTION; empty for the default.
inline std::string isolation_clause(Isolation level) {
  switch (level) {
    case Isolation::server_default: break;
    case Isolation::read_committed: return " ISOLATION LEVEL READ COMMITTED";
    case Isolation::repeatable_read: return " ISOLATION LEVEL REPEATABLE READ";
    case Isolation::serializable: return " ISOLATION LEVEL SERIALIZABLE";
  }
  return {};
}

}  // namespace drom::sql
