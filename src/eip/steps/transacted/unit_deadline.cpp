#include "eip/steps/transacted/unit_deadline.hpp"

#include <boost/asio/cancellation_state.hpp>
#include <boost/asio/this_coro.hpp>

#include "drom/rt/unit_of_work.hpp"
#include "rt/run_all.hpp"
#include "spi/attachments/recall.hpp"

namespace drom {
namespace {

class Attempt {
 public:
  Attempt(Batch& batch, Scope& scope, milliseconds limit)
      : batch_(batch),
        scope_(scope),
        unit_(*batch.front().unit),
        limit_(limit),
        deadline_(scope.clock.steady() + limit),
        alarm_(scope.clock.make_alarm()) {
    for (Exchange& exchange : batch) recalls_.push_back(Recall::attach_to(exchange));
  }

  async<> work(Pipeline& steps) {
    co_await steps.run(batch_, scope_);
    alarm_->ring();
    // Steps that never wait keep the alarm from firing.
    if (!error_ && scope_.clock.steady() > deadline_) expire();
    for (Exchange& exchange : batch_) {
      detach<Recall>(exchange);
      if (!error_) continue;
      exchange.fail(*error_);
      exchange.error_exhausted = false;  // the error policy outside can redeliver the block
    }
  }

  async<> watch() {
    const bool ended = co_await alarm_->wait(limit_);
    if (ended || scope_.clock.steady() < deadline_) co_return;
    expire();
    // A cancelled rollback would destroy the transaction under its running statement.
    co_await boost::asio::this_coro::reset_cancellation_state(boost::asio::disable_cancellation());
    co_await unit_.rollback();
  }

 private:
  void expire() {
    const std::string step(scope_.step);
    error_ = Error(ErrorKind::timeout,
                   "the transaction reached its timeout of " + to_string(limit_) + " in step '" +
                       step + "' and was rolled back",
                   "raise `timeout`, or move slow steps out of the block");
    error_->where = std::string(scope_.route) + "/" + step;
    unit_.mark_rollback_only();
    for (const auto& recall : recalls_) recall->give(*error_);
  }

  Batch& batch_;
  Scope& scope_;
  UnitOfWork& unit_;
  milliseconds limit_;
  SteadyTime deadline_;
  std::unique_ptr<Alarm> alarm_;
  std::vector<std::shared_ptr<Recall>> recalls_;
  std::optional<Error> error_;
};

class Deadline final : public AsyncProcessor {
 public:
  Deadline(std::unique_ptr<Pipeline> steps, milliseconds limit)
      : steps_(std::move(steps)), limit_(limit) {}

  bool takes_streams() const override { return true; }
  async<> run(Batch& batch, Scope& scope) override {
    Attempt attempt(batch, scope, limit_);
    std::vector<async<>> both;
    both.push_back(attempt.watch());
    both.push_back(attempt.work(*steps_));
    co_await run_all(std::move(both));
  }

 private:
  std::unique_ptr<Pipeline> steps_;
  milliseconds limit_;
};

}  // namespace

std::unique_ptr<AsyncProcessor> with_deadline(std::unique_ptr<Pipeline> steps, milliseconds limit) {
  if (limit.count() == 0) return steps;
  return std::make_unique<Deadline>(std::move(steps), limit);
}

}  // namespace drom
