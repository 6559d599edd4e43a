// Reads the facts on which outbox::SlotReader decides, carries out its plans, and words its errors.
// Event loop thread.
#pragma once

#include "connectors/debezium_postgres/options.hpp"
#include "drom/expr/expression.hpp"
#include "outbox/table/cdc_slot.hpp"

namespace drom::capture {

struct SlotFacts : outbox::SlotFacts {
  WallTime checkpoint_time{};  // of the commit at its place
  std::string note;            // its LookNote
  std::string marks, loads;    // the tables of checkpoints and of loads, with their schema
  // The reader has no checkpoint, but has entered its tables, as it does before it makes a slot.
  bool has_begun = false;
  bool stores_doubts = false;  // the table of loads of release 0.3.0 cannot
  std::string other_slot;      // the checkpoint is of this one, which still exists
};
async<Result<SlotFacts>> read_slot(sql::Database& database, const Options& options);

// Names that differ only in case or punctuation, as shop-sync and shop_sync, give the same tables.
std::optional<Error> other_reader(const Options& options, const SlotFacts& facts);
// With the cures. `unusable`: the slot has to be dropped.
Error gap_error(const Options& options, const SlotFacts& facts, outbox::SlotGap gap, bool unusable);
// For a slot of another plugin or database, which no load mends.
Error foreign_slot(const Options& options);
// Adds the slot and the cure to an error with which the server has ended the stream.
Error stream_error(const Options& options, Error error);

// The warning if only the default name leads to a slot that somebody else has made.
std::optional<Error> adoption(const Options& options, const SlotFacts& facts);
// Reports that as a guess.
Result<void> allow_adoption(const EvalEnv& env, const Options& options, const SlotFacts& facts);
// Whether the route may stream from this server. It changes nothing.
async<Result<void>> check_server(sql::Database& database, const EvalEnv& env, Log& log,
                                 const Options& options);

// All of the plan but the opening of a stream. `guard` fences the writes. An error of kind config
// lasts until an operator acts.
async<Result<void>> carry_out(sql::Database& database, Log& log, const Options& options,
                              sql::Command guard, const SlotFacts& facts, outbox::SlotPlan plan);

}  // namespace drom::capture
