#include "connectors/exec/workers.hpp"

#include "base/answer.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "connectors/exec/worker.hpp"
#include "connectors/exec/worker_line.hpp"
#include "rt/gate.hpp"
#include "rt/real_clock.hpp"

namespace drom::exec {
namespace {

constexpr milliseconds kExitGrace{1000};

Error with_complaint(Error error, const Worker& worker) {
  const std::string_view text = trim(worker.complaint(), " \r\n");
  if (!text.empty())
    error.hint = std::string(kAnswerPrefix) + valid_utf8(text) +
                 (error.hint.empty() ? "" : "; " + error.hint);
  return error;
}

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
    if (!place)
      co_return Error(ErrorKind::timeout,
                      "no worker of " + command_.arguments.front() + " was free within the timeout",
                      "raise workers");
    const int64_t id = ++last_id_;
    const std::string line = request_line(message, id);
    while (true) {
      Result<std::unique_ptr<Worker>> taken = take_worker();
      if (!taken) co_return std::move(taken.error());
      Worker& worker = **taken;
      const Result<std::string> output = co_await worker.ask(line, scope);
      if (worker.has_retired()) continue;
      Result<Object> answer = output ? read_answer(*output, id) : output.error();
      if (!answer) {
        answer.error().blame = Blame::suspect;
        co_return with_complaint(std::move(answer.error()), worker);
      }
      idle_.push_back(std::move(*taken));
      Result<void> applied = apply_answer(*answer, message);
      if (!applied) co_return with_complaint(std::move(applied.error()), worker);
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

}  // namespace drom::exec
