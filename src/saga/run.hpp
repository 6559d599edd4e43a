// Drives one saga until it ends or has to wait: makes the calls that the machine asks for, and commits
// each result. A run that loses the version check, or its database, just ends; recovery reads the
// row again. Event loop thread only.
#pragma once

#include "rt/wait_list.hpp"
#include "saga/node.hpp"
#include "spi/call_record.hpp"
#include "spi/trace_context.hpp"

namespace drom::saga {

class Run {
 public:
  // `record` is what this process has written, or only an id, which is then loaded.
  Run(Node& node, Record record);

  // Runs in the background, so the saga does not depend on the caller, and waits up to 30 s.
  // If `by` is in a transaction, both happen after its commit.
  static async<> follow(std::shared_ptr<Run> run, const Exchange& by);
  // A loaded saga is taken from its runner only if it still has the version `orphaned`.
  async<Result<void>> drive(int64_t orphaned);

  Record record;                   // as last committed
  std::optional<Exchange> result;  // of the last action
  // These are for recovery.
  std::unique_ptr<Place> place;  // moves on with the saga; null: no limit
  SuspectTurn::Held turn;        // for a call during which several processes have died
  // Set if the run has ended for lack of a turn: the earliest time for one.
  std::optional<SteadyTime> turn_from;

 private:
  class AfterCommit;
  static async<> start_and_wait(std::shared_ptr<Run> run);
  static async<> in_background(std::shared_ptr<Run> run);

  // These return false if the run ends here.
  async<Result<bool>> take(int64_t orphaned);
  async<Result<bool>> await_signals(bool overdue);
  async<Result<bool>> call(Due due);
  async<Result<bool>> succeed(Due due, Exchange& exchange, const CallRecord& calls);
  async<Result<bool>> commit(Record next, UnitOfWork* unit);

  bool recover(Record& next);
  bool move_place(const Record& next);
  Failure judge(Due due, const Error& error, const CallRecord& calls);
  Result<Exchange> input_of(Due due) const;
  Result<void> pass_on(Record& next, const Exchange& output) const;
  Record after_failure(Due due, const Error& error, const CallRecord& calls);

  Node& node_;
  const Policy& policy_;
  std::optional<Hold> hold_;
  TracePtr trace_;  // of the latest call, for the log
  WaitList ended_;
  bool outdated_ = false;  // perhaps by its own commit, whose answer was lost
  uint16_t depth_ = 0;     // a saga that starts itself ends at the limit of nested calls
};

}  // namespace drom::saga
