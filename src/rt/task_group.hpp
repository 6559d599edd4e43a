// Long-lived coroutines that are awaited together. An exception from a task is a bug and is logged.
// cancel() unwinds tasks that do not finish. Event loop thread only. Destroy the group only when it
// is empty() or the io_context has stopped permanently.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"

namespace boost::asio {
class io_context;
}

namespace drom {

class TaskGroup {
 public:
  TaskGroup(boost::asio::io_context& io, Clock& clock, Log& log);
  ~TaskGroup();
  void spawn(std::string name, async<> work);
  // While the result lives, the calling coroutine counts as a task. It cannot be cancelled.
  std::shared_ptr<void> join();
  bool empty() const;
  // True when all tasks have ended in time. `timeout` can be max().
  async<bool> wait(milliseconds timeout);
  // Makes every waiting operation of the tasks fail, so that their frames unwind.
  void cancel();
  // Waits up to `limit`, cancels the tasks that are left, and waits up to `unwind` for them. A call
  // on a worker thread cannot be cancelled, so an owner that is destroyed afterwards passes max().
  async<> stop(milliseconds limit, milliseconds unwind);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace drom
