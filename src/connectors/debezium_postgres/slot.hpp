// Makes the replication slot ready, and never passes over a gap between the checkpoint and the slot.
// Event loop thread.
#pragma once

#include "connectors/debezium_postgres/options.hpp"
#include "outbox/table/cdc_slot.hpp"

namespace drom::capture {

struct SlotFacts {
  std::optional<outbox::SlotState> slot;
  std::optional<sql::Lsn> checkpoint;  // the last one; unset if the route has never read
  std::string checkpoint_slot;
  WallTime checkpoint_time{};  // of the commit at its place
};
async<Result<SlotFacts>> read_slot(sql::Database& database, const Options& options);

// Why the slot does not have all changes since the checkpoint, with the cures.
std::optional<Error> slot_gap(const Options& options, const SlotFacts& facts);
// The same for a slot of another plugin or database, which no load mends.
std::optional<Error> foreign_slot(const Options& options, const SlotFacts& facts);

struct ReadySlot {
  sql::Lsn begins = 0;
  bool continues = false;  // from the checkpoint
};
// For the holder of the lease, whose `guard` fences the writes. An error of kind config lasts until
// an operator acts. `unreadable`: the server has refused to decode from the slot's position.
async<Result<ReadySlot>> prepare_slot(sql::Database& database, Log& log, const Options& options,
                                      sql::Command guard, bool unreadable);

}  // namespace drom::capture
