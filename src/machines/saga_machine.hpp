// The decisions of one durable saga. A driver does what due(), pending() and expired() say, reports
// the results, and commits the state before it begins a new call. So every intent and decision is
// stored before the calls that follow from it. No I/O; one thread.
#pragma once

#include <deque>

#include "machines/crash_verdict.hpp"
#include "machines/saga_state.hpp"

namespace drom::saga {

struct Policy {
  int64_t attempts_max = 20;
  Backoff backoff = {};
  bool stops = false;  // at a compensation that is given up
};

struct Failure {
  bool temporary = false;
  bool counts = true;      // false: a breaker has refused the call, or the target is down
  bool no_effect = false;  // of this attempt, for certain
  bool settled = false;    // the target has refused the key, and so all attempts
  bool parks = false;      // it is no reason to compensate, so an operator decides
  std::optional<milliseconds> retry_after = {};
  // Of a call that must succeed, by Site::judge():
  bool spared = false;  // it is repeated even if this was its last attempt
  std::optional<milliseconds> delay = {};
};

struct Due {
  Call call;
  size_t step;  // an entry
  friend auto operator<=>(const Due&, const Due&) = default;
};

// A view that changes `state`.
class Machine {
 public:
  // `now` is the age of the saga. `claimed`: a runner is making the calls that are due.
  Machine(std::span<const Rule> rules, const Policy& policy, State& state, milliseconds now,
          bool claimed)
      : rules_(rules), policy_(policy), s_(state), now_(now), claimed_(claimed) {}

  // Several only in parallel branches. Compensations and completions go one by one.
  std::vector<Due> due() const;
  // An entry that needs chose(), split_into(), repeat(), arm(), rejected(), succeeded() or
  // undecidable().
  std::optional<size_t> pending() const;
  std::vector<size_t> awaited() const;    // the entries that wait for signals
  std::optional<size_t> expired() const;  // a wait whose time is up
  bool is_overdue(size_t step) const;     // the time of this wait or event is up
  bool awaits_reply(size_t step) const;
  // True while an action is due or will be repeated, so that further waits can open.
  bool moves() const;
  // True if this awaited entry is an event of the whole saga. Its signal needs interrupt() first.
  bool interrupts(size_t step) const;
  // The innermost loop that is this entry or lies around it, or kNone.
  size_t loop_of(size_t step) const;
  // The entries that the next round of a loop replaces.
  std::set<size_t> round_of(size_t loop) const;
  // False once the result of a call that was due no longer matters.
  bool expects(Due due) const;
  bool can_cancel() const;
  // True if the call has no way back, so that an outage of its target is waited out.
  bool must_succeed(Due due) const;

  void begin();
  // For entries that were read from a table.
  void restore();
  // Brings status and pause up to the present time.
  void settle();
  // Ends a saga of blocks, whose entries are all done.
  void complete() { turn(Status::completing); }

  // The call has worked, or the signals of the wait are there.
  void succeeded(Due due);
  void failed(Due due, const Failure& failure, uint64_t dice);
  // The compensation has been sent. succeeded() or reply_missed() follows.
  void await_reply(size_t step);
  void reply_missed(size_t step, bool refused, uint64_t dice);
  void wait_expired(size_t step);
  void chose(size_t step, size_t branch);  // kNone: no branch
  void split_into(size_t step, size_t items);
  void counted(size_t loop, size_t rounds) { edit(loop).rounds = rounds; }
  void repeat(size_t loop, bool again);
  // Ends all waits, and goes to the events of the saga. False: it is in no wait.
  bool interrupt();
  void arm(size_t step, std::optional<milliseconds> timeout);
  void rejected(size_t step);
  void undecidable(size_t step, bool parks = false);  // as in Failure
  // The runner has stopped or lost its database, perhaps in the calls that are due.
  void interrupted();
  // The runner has died, perhaps of these calls. Returns the worst verdict; with `set_aside` a call
  // is given up.
  AfterCrashes crashed();

  // These return false, and change nothing, if the status does not allow them.
  bool cancel();
  bool retry();
  bool hurry();  // ends the pauses of the calls that have failed
  bool abandon();

 private:
  // Where a branch goes on; kNone as its rule: it has ended.
  struct Cursor {
    size_t rule, parent, part, from;
  };
  using Work = std::deque<Cursor>;

  const Rule& rule_of(size_t step) const { return rules_[s_.entries[step].rule]; }
  Entry& edit(size_t step);
  bool forward() const;
  bool is_due(size_t step) const;

  // The way forward: saga_paths.cpp.
  Cursor after(size_t step, size_t from) const;
  void walk(Work work);
  void enter(const Cursor& at, Work& work);
  void leave(const Cursor& at, Work& work);
  void fork(size_t step, Work& work);
  void begin_wait(size_t step, std::optional<milliseconds> timeout, Work& work);
  void close(size_t step, Mark mark);
  void take(size_t step, size_t branch);
  void go_on(size_t step);
  bool answers_signals(size_t rule, size_t top) const;

  // Loops and early ends: saga_rounds.cpp.
  size_t add_entry(const Entry& entry);
  void replace(size_t step, const Entry& entry);
  void end_round(size_t loop, size_t from);
  size_t open_wait() const;
  void listen();
  void reach_listener(size_t from);
  Cursor to_end(size_t step) const;
  void begin_end(size_t step);
  void finish_end(Work& work);

  bool spent(const Entry& entry, const Failure& failure) const;
  void give_up(Due due);
  void action_failed(size_t step, const Failure& failure, uint64_t dice);
  void pause(Due due, const Failure& failure, uint64_t dice);
  void turn_back(size_t culprit);
  void turn(Status status, size_t below = kNone);
  bool point_below(size_t below);
  void rest(Status status);

  std::span<const Rule> rules_;
  const Policy& policy_;
  State& s_;
  milliseconds now_;
  bool claimed_;
};

}  // namespace drom::saga
