// The table drom_actions: what operators have done to stored work, who and why, and the message
// before an edit. Event loop thread only.
#pragma once

#include "drom/sql/database.hpp"
#include "spi/stored_work.hpp"

namespace drom::sql {

// Creates the table if it is missing. False: this login cannot; then an edit must be refused, and
// other orders are recorded in the log alone.
async<Result<bool>> prepare_action_log(Database& database);

// The statements that record `order` for the items `ids`, for the transaction that changes them.
// `event_ids` is empty or parallel to `ids`. It keeps the record from an item that reuses the id.
std::vector<Command> record_order(Dialect dialect, const work::Info& store,
                                  const work::Order& order, const std::vector<std::string>& ids,
                                  const std::optional<work::StoredMessage>& original,
                                  const std::vector<std::string>& event_ids = {});

// For each event id, whether a discard of it is recorded. The table must exist.
async<Result<std::vector<bool>>> were_discarded(Transaction& transaction, Dialect dialect,
                                                work::Info store,
                                                std::vector<std::string> event_ids);

// The refusal of an edit where prepare_action_log() is false.
Error no_action_log(const Database& database);
std::string action_log_ddl(Dialect dialect);

// Adds the recorded orders and originals of the item. A missing table adds nothing.
// Events that `detail` has already are merged with them by time.
async<Result<void>> add_recorded_orders(Database& database, const work::Info& store,
                                        work::Detail& detail);

}  // namespace drom::sql
