// Deletes inbox keys older than the retention. Works in bounded chunks with pauses, so that inserts
// are not slowed down. Safe to run in several processes at once. Event loop thread.
#pragma once

#include <string>

#include "drom/sql/database.hpp"

namespace drom {

class BuildContext;

struct InboxJanitor {
  // One round: true when there may be more to delete.
  async<Result<bool>> purge() const;

  sql::Database& database;
  std::string table;
  milliseconds retention;
  std::string key_columns = "consumer, message_id";
};

// Runs the janitor from the start of the engine to its stop.
// The first rounds wait a while for `awaited` to become 0.
void run_with_engine(const InboxJanitor& janitor, const std::string& title, BuildContext& context,
                     std::shared_ptr<const int> awaited = nullptr);

}  // namespace drom
