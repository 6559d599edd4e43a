// The decisions of a circuit breaker: it judges the calls of a sliding window, refuses all calls for
// a while when too many were bad, and then admits a few probes. No I/O and no timer: the caller
// passes the time, which must not go backwards. One thread.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "drom/base/time.hpp"

namespace drom {

struct BreakerRules {
  enum class Unit : uint8_t { calls, seconds };

  int64_t window = 100;
  Unit unit = Unit::calls;
  int64_t calls_min = 100;  // fewer calls in the window are not judged
  double failed_percent = 50;
  double slow_percent = 100;
  milliseconds slow_above{60'000};
  milliseconds open_for{60'000};
  int64_t probes = 10;
  bool every_probe_must_pass = false;  // else the percentages judge the probes
  milliseconds half_open_max{0};       // then it opens again; 0: no limit
  // When all probes are out for this long, they are written off and new ones are admitted.
  milliseconds probe_term{60'000};
  int64_t failures_in_row = 0;  // this many open it, however far apart; 0: no such rule
};

class Breaker {
 public:
  enum class State : uint8_t { closed, open, half_open, forced_open, forced_closed };
  // `ignored` says nothing about the target, such as a cancelled call.
  enum class End : uint8_t { succeeded, failed, ignored };
  struct Ticket {
    uint64_t epoch = 0;
    SteadyTime began{};
  };
  struct Tally {
    int64_t calls = 0;
    int64_t failed = 0;
    int64_t slow = 0;
  };

  explicit Breaker(const BreakerRules& rules) : rules_(rules) {}

  // nullopt: the call is refused. Each ticket goes to end() at most once.
  std::optional<Ticket> ask(SteadyTime now);
  // A ticket from before the latest change of state has no effect.
  void end(Ticket ticket, End how, SteadyTime now);
  // Changes the state by hand and forgets all calls. The forced states last until the next enter().
  void enter(State state, SteadyTime now);

  State state() const { return state_; }
  const Tally& tally() const { return tally_; }  // the window as of the latest end()
  Tally tally_at(SteadyTime now) const;
  const Tally& cause() const { return cause_; }  // the calls for which it is open
  bool forced() const { return state_ == State::forced_open || state_ == State::forced_closed; }
  int64_t calls_to_judge() const;
  // The time until an open breaker admits probes; 0 in other states.
  milliseconds time_left(SteadyTime now) const;

 private:
  struct Slot {
    int64_t position;  // the number of a call, or a second
    Tally tally;
  };
  void expire_half_open(SteadyTime now);
  void record(const Tally& call, SteadyTime now);
  void judge(SteadyTime now);

  BreakerRules rules_;
  State state_ = State::closed;
  uint64_t epoch_ = 0;
  SteadyTime since_{};
  SteadyTime last_probe_{};
  int64_t probes_ = 0;  // running or counted
  int64_t recorded_ = 0;
  std::deque<Slot> slots_;
  Tally tally_, cause_;
  int64_t failed_in_row_ = 0;
};

}  // namespace drom
