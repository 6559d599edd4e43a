// Which of its stored signals a saga takes in one look, so that none overtakes an earlier one. The
// driver commits after a look, and looks again. No I/O; one thread.
#pragma once

#include "machines/saga_machine.hpp"

namespace drom::saga {

// The oldest signal of an event that the saga can still take.
struct Arrival {
  size_t step = kNone;  // the entry that waits for it; kNone: none does so far
  size_t rule = kNone;
};

class SignalOrder {
 public:
  explicit SignalOrder(const Machine& saga) : saga_(saga), changes_(saga.moves()) {}

  // Call it in the order of arrival. A signal is held back behind an earlier one for which a wait can
  // open without a further signal, but never beyond its own timeout.
  bool admits(const Arrival& one) {
    if (one.step == kNone) {
      passed_ = true;
      return false;
    }
    // The steps that follow a signal are stored before another kind can end the saga.
    passed_ = passed_ || (taken_ != kNone && taken_ != one.rule);
    if (passed_ && changes_ && !saga_.is_overdue(one.step)) return false;
    changes_ = true;
    taken_ = one.rule;
    // The next signal of the same event, which is not listed, can be for the next round.
    passed_ = passed_ || saga_.loop_of(one.step) != kNone;
    return true;
  }

 private:
  Machine saga_;
  bool changes_;          // the saga goes on, by an action or by a signal of this look
  bool passed_ = false;   // an earlier signal is left
  size_t taken_ = kNone;  // the rule of the last one
};

}  // namespace drom::saga
