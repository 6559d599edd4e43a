#include "resilience/timed_runs.hpp"

#include "rt/completions.hpp"
#include "rt/run_all.hpp"

namespace drom {

TimedRun::TimedRun(std::shared_ptr<AsyncProcessor> work, const Exchange& original)
    : steps(std::move(work)), exchange(original.copy()), record_(attached<CallRecord>(original)) {
  Completions::begin_branch(exchange);
}

void TimedRun::hand_over(Exchange& original) {
  if (exchange.failed()) {
    original.fail(std::move(*exchange.error));
    original.error_exhausted = exchange.error_exhausted;
    original.sent_to = exchange.sent_to;
    return;
  }
  if (recall_) detach<Recall>(exchange);
  Completions::inherit(exchange, std::move(original.completions));
  original = std::move(exchange);
}

async<> TimedRuns::perform(std::shared_ptr<TimedRun> run, std::shared_ptr<Counts> counts,
                           Scope scope) {
  struct Running {  // also when the run is cancelled
    Counts& counts;
    ~Running() { --counts.running; }
  };
  ++counts->running;
  const Running running{*counts};
  co_await run_one(*run->steps, run->exchange, scope);
  if (run->exchange.completions) co_await Completions::end_branch(run->exchange);
  run->held = nullptr;
  run->done_ = true;
  if (run->late) --counts->late;
  if (run->ended_) run->ended_->ring();
}

async<> TimedRuns::watch(TimedRun& run) {
  co_await run.ended_->wait(run.timeout);
  if (run.done_) co_return;
  run.late = true;
  ++counts_->late;
  if (run.record_) ++run.record_->sent;  // the step that still runs can yet send
  if (run.recall_reason) run.recall_->give(run.recall_reason());
}

async<> TimedRuns::run(std::shared_ptr<TimedRun> run, Scope& scope) {
  if (run->timeout == milliseconds::max()) co_return co_await perform(run, counts_, scope);
  run->recall_ = Recall::attach_to(run->exchange);
  run->ended_ = scope.clock.make_alarm();
  if (!run->exchange.unit && run->exchange.transaction == 0) {
    background_.tasks.spawn(std::string(scope.step), perform(run, counts_, scope));
    co_return co_await watch(*run);
  }
  // A step must not outlive the transaction that it uses.
  std::vector<async<>> both;
  both.push_back(watch(*run));
  both.push_back(perform(run, counts_, scope));
  co_await run_all(std::move(both));
}

}  // namespace drom
