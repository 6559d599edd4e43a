#include "connectors/exec/workers.hpp"

#include "connectors/exec/worker.hpp"
#include "connectors/exec/worker_line.hpp"
#include "expr/guess.hpp"
#include "rt/gate.hpp"
#include "rt/real_clock.hpp"

namespace drom::exec {
namespace {

constexpr milliseconds kExitGrace{1000};

class Workers final : public Producer {
 public:
  Workers(Command command, size_t count_max, Shard shard)
      : command_(std::move(command)),
        io_(shard.io),
        clock_(make_real_clock(shard.io)),
        places_(std::make_shared<Gate>(*clock_, count_max)) {}

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      Result<void> done = co_await handle(exchange.message, scope);
      if (!done) exchange.fail(std::move(done.error()));
    }
  }

  async<> close() override {
    const std::vector<std::unique_ptr<Worker>> leaving = std::exchange(idle_, {});
    for (const auto& worker : leaving) worker->dismiss();
    const Counted awaited(Outside::of(io_).answers);
    const SteadyTime deadline = clock_->steady() + kExitGrace;
    while (std::ranges::any_of(leaving, &Worker::runs) && clock_->steady() < deadline)
      co_await clock_->sleep(kExitPoll.initial);
  }

 private:
  // The frame owns the worker, so one that fails or is abandoned is killed.
  async<Result<void>> handle(Message& message, Scope& scope) {
    const Gate::Permit place = co_await places_->acquire(command_.timeout);
    if (!place) {
      Error busy(ErrorKind::timeout,
                 "no worker of " + command_.arguments.front() + " was free within the timeout",
                 "raise workers");
      busy.blame = Blame::nobody;
      co_return busy;
    }
    const int64_t id = ++last_id_;
    const std::string line = request_line(message, id);
    while (true) {
      Result<std::unique_ptr<Worker>> taken = take_worker();
      if (!taken) co_return std::move(taken.error());
      Worker& worker = **taken;
      Result<Object> answer = co_await worker.ask(line, id, scope);
      if (worker.has_retired()) continue;
      if (!answer) co_return std::move(answer.error());
      idle_.push_back(std::move(*taken));
      if (worker.has_answered_again())
        if (Result<void> allowed = guessed(
                scope.eval(), {Guess::shadowed_value, "second-answer", Certainty::uncertain},
                "the worker has answered an earlier message twice, and that has got the first answer",
                "if it prints its request, write that to standard error");
            !allowed)
          co_return allowed;
      Result<void> applied = apply_answer(*answer, message);
      if (!applied) co_return worker.with_complaint(std::move(applied.error()));
      co_return applied;
    }
  }

  Result<std::unique_ptr<Worker>> take_worker() {
    if (idle_.empty()) {
      auto worker = std::make_unique<Worker>(command_, io_, *clock_);
      if (const Result<void> started = worker->start(); !started) return started.error();
      return worker;
    }
    std::unique_ptr<Worker> worker = std::move(idle_.back());
    idle_.pop_back();
    return worker;
  }

  Command command_;
  boost::asio::io_context& io_;
  std::unique_ptr<Clock> clock_;  // programs ignore virtual time
  std::shared_ptr<Gate> places_;
  std::vector<std::unique_ptr<Worker>> idle_;
  int64_t last_id_ = 0;
};

}  // namespace

std::unique_ptr<Producer> make_workers(Command command, size_t count_max, Shard shard) {
  return std::make_unique<Workers>(std::move(command), count_max, shard);
}

async<> examine_worker(Command command, Shard shard, Findings& out) {
  const std::unique_ptr<Clock> clock = make_real_clock(shard.io);
  Worker worker(command, shard.io, *clock);
  Result<void> started = worker.start();
  if (started) started = co_await worker.await_start();
  if (started)
    out.ok("the worker starts, and reads its input");
  else
    out.error(ailment::kMissing, started.error().what, started.error().hint);
}

}  // namespace drom::exec
