// Finds problems of an outbox and suggests fixes: `drom outbox verify`. Read-only. Event loop
// thread.
#pragma once

#include <string>
#include <vector>

#include "drom/rt/async.hpp"
#include "outbox/table/shape.hpp"

namespace drom::outbox {

struct Finding {
  enum class Level : uint8_t { ok, warning, error } level = Level::ok;
  std::string check;  // table, indexes, relays, states, lag or transactions
  std::string what;
  std::string advice;  // empty when all is well
};

struct VerifyLimits {
  milliseconds oldest{5 * 60'000};       // a due row older than this is a problem
  milliseconds transaction{5 * 60'000};  // so is an open transaction
  uint64_t free_bytes_min = 1 << 20;     // on the disk of an SQLite file
};

// `shape` is as configured. Fails only if the database cannot be queried.
async<Result<std::vector<Finding>>> verify(sql::Database& database, TableShape shape,
                                           SentPolicy sent, VerifyLimits limits);

}  // namespace drom::outbox
