// A condition variable for coroutines. A ring without a waiter is lost, so check the condition
// before waiting and again afterwards. Event loop thread only.
#pragma once

#include <list>
#include <memory>

#include "drom/rt/clock.hpp"

namespace drom {

class WaitList {
 public:
  WaitList();
  // True if rung, false on timeout. The list can be destroyed during the wait.
  async<bool> wait(Clock& clock, milliseconds timeout);
  // Wakes the one that has waited longest. It leaves the list at once, so that the next ring wakes
  // another one even before the first has run.
  void ring_one();
  void ring_all();
  bool empty() const { return waiting_->empty(); }

 private:
  std::shared_ptr<std::list<Alarm*>> waiting_;
};

}  // namespace drom
