// The table drom_inbox_info: what tools and later starts need to know about the inboxes of a
// database without a route file. It is optional, and no message depends on it. Event loop thread.
#pragma once

#include <string>
#include <vector>

#include "drom/base/time.hpp"
#include "drom/sql/database.hpp"

namespace drom {

struct InboxRetention {
  std::string name;   // of the inbox table
  milliseconds keep;  // 0: for ever
};

// The retention with which each inbox was last started. Empty when nothing is recorded.
async<Result<std::vector<InboxRetention>>> inbox_retentions(sql::Database& database);

std::string inbox_info_ddl(sql::Dialect dialect);
// Creates drom_inbox_info if it does not exist.
async<Result<void>> prepare_inbox_info(sql::Database& database);
async<Result<void>> record_inbox_retention(sql::Database& database, InboxRetention retention);
// Records that `consumer` of the inbox `table` reads `source`. Returns all consumers that have.
async<Result<std::vector<std::string>>> record_inbox_consumer(sql::Database& database,
                                                              std::string table,
                                                              std::string consumer,
                                                              std::string source);

}  // namespace drom
