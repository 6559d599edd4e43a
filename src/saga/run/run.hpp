// Drives one saga until it ends or has to wait: makes the calls that the machine asks for, those of
// parallel branches at once, and commits each result. A run that loses the version check, or its
// database, just ends; recovery reads the row again. Event loop thread only.
#pragma once

#include "machines/saga_signal_order.hpp"
#include "rt/gate.hpp"
#include "rt/wait_list.hpp"
#include "saga/plan/plan.hpp"
#include "saga/run/messages.hpp"
#include "saga/run/node.hpp"
#include "spi/call_record.hpp"
#include "spi/trace_context.hpp"

namespace drom::saga {

// A shared_ptr owns it: a call that no longer matters can outlive drive().
class Run : public std::enable_shared_from_this<Run> {
 public:
  // `record` is what this process has written, or only an id, which is then loaded.
  Run(Node& node, Record record);

  // For a new saga, which the caller then saves.
  Result<void> begin(Value first_message, std::span<const EarlyDeadline> deadlines);
  // Runs in the background, so the saga does not depend on the caller, and waits up to 30 s.
  // If `by` is in a transaction, both happen after its commit.
  static async<> follow(std::shared_ptr<Run> run, const Exchange& by);
  // A loaded saga is taken from its runner only if it still has the version `orphaned`.
  async<Result<void>> drive(int64_t orphaned);
  // True if another run can have changed the saga since `committed`.
  bool is_behind() const { return outdated_ || hold_; }
  // The message with which the saga has completed in this run.
  std::optional<Exchange> take_result();

  Record record;  // is changed before each commit
  struct {
    Status status = Status::running;
    std::string step, error, rejection;
  } committed;
  // These are for recovery.
  std::unique_ptr<Place> place;  // moves on with the saga; null: no limit
  CrashGate::Held turn;          // for a call during which several processes have died
  // Set if the run has ended for lack of a turn: the earliest time for one.
  std::optional<SteadyTime> turn_from;

 private:
  class AfterCommit;
  static async<> start_and_wait(std::shared_ptr<Run> run);
  static async<> in_background(std::shared_ptr<Run> run);
  static async<> call_beside(std::shared_ptr<Run> run, Due due, uint64_t ticket);

  bool goes_on() const { return more_ && *more_; }
  void tick();
  Machine machine() { return record.machine(policy_); }
  void remember();
  async<Result<void>> load();
  void rest();
  // These return false if the run ends here.
  async<Result<bool>> take(int64_t orphaned);
  async<Result<bool>> update();
  async<Result<bool>> commit(UnitOfWork* unit);
  async<Result<bool>> reload(int64_t version, int64_t stamp);
  bool needs_update();
  bool recover();
  bool time_out();
  bool move_place();
  std::vector<Due> calls_to_begin();
  milliseconds time_to_next_look() const;

  // run_waits.cpp
  async<Result<bool>> end_waits(UnitOfWork& unit);  // true: it has locked the saga in `unit`
  async<Result<std::vector<Arrival>>> arrivals(UnitOfWork* unit);
  async<Result<void>> take_in_order(UnitOfWork* unit);
  async<Result<void>> take_reply(size_t step, UnitOfWork* unit);
  void miss_reply(size_t step, std::string why, bool refused);
  async<Result<void>> take_signals(size_t step, UnitOfWork* unit);
  Result<void> expire(size_t step);

  // run_calls.cpp
  async<> call(Due due, uint64_t ticket);
  bool is_wanted(Due due, uint64_t ticket) const;
  Result<Exchange> input_of(Due due);
  async<Result<bool>> succeed(Due due, Exchange& exchange, const CallRecord& calls);
  async<Result<bool>> fail(Due due, const Error& error, const CallRecord& calls);
  Failure judge(Due due, const Error& error, const CallRecord& calls);
  void note_failure(Due due, const Error& error, const CallRecord& calls);
  void note_error(size_t step, const std::string& error);
  Result<void> pass_on(Due due, const Messages::Output& output);

  Node& node_;
  const Policy& policy_;
  Messages messages_{record};
  std::optional<Hold> hold_;
  std::shared_ptr<Gate> gate_;  // whoever changes the record holds it until the commit
  Result<bool> more_ = true;
  bool unsaved_ = false;  // the record has changes, or its alarm has rung
  // Those under way, with a ticket: a loop can reuse the entry of a call that no longer matters.
  std::map<Due, uint64_t> calls_;
  uint64_t ticket_ = 0;
  std::optional<SteadyTime> patience_;  // with actions that are under way after a turn back
  std::optional<Exchange> last_action_;
  TracePtr trace_;  // of the latest call, for the log
  WaitList ended_, call_ended_;
  size_t beside_ = 0;      // calls in tasks of their own
  bool outdated_ = false;  // perhaps by its own commit, whose answer was lost
  uint64_t caller_ = 0;    // the serial of the exchange that waits for this run
  uint16_t depth_ = 0;     // a saga that starts itself ends at the limit of nested calls
};

}  // namespace drom::saga
