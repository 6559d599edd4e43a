// Work that is run again: whether it is older than the memory of an inbox, which then takes it for new,
// and how it passes a broker that drops repeats. Event loop thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "drom/base/time.hpp"
#include "drom/sql/database.hpp"
#include "outbox/table/shape.hpp"

namespace drom::outbox {

// The text of the warning, or "". `ages` count from the writing. Without `retention` (0: for ever),
// the shortest one of the inboxes in this database applies, or their default if there is none.
async<Result<std::string>> replay_warning(sql::Database& database, std::vector<milliseconds> ages,
                                          std::optional<milliseconds> retention);

// Counts a replay in the headers of the rows of our own table. `rows` is a row_list().
async<Result<void>> number_replays(sql::Transaction& transaction, sql::Dialect dialect,
                                   TableShape shape, std::string rows);

}  // namespace drom::outbox
