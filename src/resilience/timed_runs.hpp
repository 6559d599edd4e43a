// Runs steps on a copy of an exchange, so that the caller can go on at a timeout while the running
// step finishes in the background. Event loop thread only.
#pragma once

#include <atomic>

#include "spi/attachments/recall.hpp"
#include "spi/background_work.hpp"
#include "spi/call_record.hpp"

namespace drom {

struct TimedRun {
  TimedRun(std::shared_ptr<AsyncProcessor> work, const Exchange& original);
  // Gives `original` the result of a run that was not late. A failure leaves its message as it is.
  void hand_over(Exchange& original);

  std::shared_ptr<AsyncProcessor> steps;
  Exchange exchange;
  milliseconds timeout = milliseconds::max();
  std::function<Error()> recall_reason;  // null: further steps start after the timeout
  std::shared_ptr<void> held;            // until the steps have ended
  bool late = false;

 private:
  friend class TimedRuns;
  std::shared_ptr<CallRecord> record_;
  std::shared_ptr<Recall> recall_;
  std::unique_ptr<Alarm> ended_;
  bool done_ = false;
};

class TimedRuns {
 public:
  // Several shards can count together.
  struct Counts {
    std::atomic<size_t> running = 0, late = 0;
  };

  TimedRuns(BuildContext& context, std::shared_ptr<Counts> counts)
      : background_(BackgroundWork::of(context)), counts_(std::move(counts)) {}

  // Returns when the steps have ended or are late. In a transaction it waits for late steps too.
  async<> run(std::shared_ptr<TimedRun> run, Scope& scope);
  size_t running() const { return counts_->running; }  // the late ones included
  size_t late() const { return counts_->late; }

 private:
  static async<> perform(std::shared_ptr<TimedRun> run, std::shared_ptr<Counts> counts,
                         Scope scope);
  async<> watch(TimedRun& run);

  BackgroundWork& background_;
  std::shared_ptr<Counts> counts_;  // a late run can outlive this
};

}  // namespace drom
