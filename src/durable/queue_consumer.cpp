#include "durable/queue_consumer.hpp"

#include "durable/delivery.hpp"
#include "durable/dispatcher.hpp"
#include "durable/stored_message.hpp"
#include "observe/samples.hpp"
#include "spi/capabilities.hpp"
#include "spi/trace_context.hpp"

namespace drom::durable {
namespace {

constexpr size_t kQueueWindow = 256;
constexpr milliseconds kIdleWaitMax = std::chrono::hours(24);

class QueueConsumer final : public Consumer, public KnowsDueWork {
 public:
  QueueConsumer(QueueSource settings, BuildContext& context)
      : s_(std::move(settings)),
        shard_(context.shard()),
        board_(SampleBoard::of(context)),
        reader_(s_.queue, context),
        dispatcher_(reader_, s_.recovery, context.shared<CrashGate>(std::make_shared<CrashGate>),
                    shard_, s_.queue.consumers == 1) {}

  DueWork due_work() const override {
    const DueWork read{.unmoved_since = reading_since_, .expects_failures = s_.judge != nullptr};
    return s_.judge ? read : read.with(dispatcher_.due_work());
  }
  async<Result<void>> confirm_drained() override { return reader_.confirm_drained(); }
  ConsumerTraits traits() const override {
    return {.in_flight_max = s_.queue.consumers,
            .keyed = true,
            .poll_max = std::max(s_.poll_max, s_.queue.consumers),
            .window = kQueueWindow,
            .overtakes = !s_.judge,
            .reports_reads = true,
            .in_flight_option = s_.queue.consumers_option};
  }
  async<Result<void>> open() override {
    stopped_ = false;
    const auto read = [counts = counts_](Samples& out, const Labels& labels, int) {
      out.add(labels,
              {{"drom_timers_pending", "Messages in a durable queue, due or not.", counts->waiting},
               {"drom_timers_dead", "Stored messages that wait for an operator.", counts->dead},
               {"drom_timers_lag_seconds", "For how long the oldest stored message has been due.",
                counts->lag}});
    };
    board_.add(this, {.labels = {{"queue", s_.queue.name}}, .read = read});
    return reader_.open();
  }
  void stop() override {
    stopped_ = true;
    reader_.owner().wake();
  }
  async<> close() override {
    // What stays unsettled is delivered again.
    [[maybe_unused]] const Result<void> settled = co_await dispatcher_.flush();
    dispatcher_.reset();
    board_.remove(this);
    co_await reader_.close();
  }

  async<Result<Batch>> poll(size_t max) override {
    const milliseconds pause = std::exchange(pause_, milliseconds(0));
    if (pause.count() > 0 && !stopped_) co_await reader_.owner().wait(pause);
    Batch batch;
    if (stopped_) co_return batch;
    reading_since_ = shard_.clock.steady();
    const Result<void> settled = co_await dispatcher_.flush();
    if (!settled) co_return settled.error();
    if (const SteadyTime began = shard_.clock.steady(); pace_.is_due(began)) {
      const Result<GroupCounts> counts = co_await reader_.count();
      if (counts) dispatcher_.counted(*counts_ = *counts);
      pace_.ended(counts, began, shard_.clock.steady(), shard_.log, s_.queue.name);
    }
    Result<Taken> taken = co_await dispatcher_.take(max);
    if (!taken) co_return taken.error();
    reading_since_ = kNotWaiting;
    pause_ = std::min(taken->next, kIdleWaitMax);
    for (Delivery& one : taken->deliveries) {
      if (kills_the_process(one)) {
        fail(set_aside(one));
        continue;
      }
      Result<Exchange> exchange = restore_message(one.messages.empty() ? "" : one.messages[0]);
      if (!exchange) {
        fail(unreadable(one, exchange.error()));
        continue;
      }
      s_.mark(*exchange, one);
      exchange->delivery = ++last_handle_;
      batch.push_back(std::move(*exchange));
      one.messages.clear();
      running_.emplace(last_handle_, std::move(one));
    }
    co_return batch;
  }

  bool wants(const Exchange& exchange) const override {
    const auto at = running_.find(exchange.delivery);
    return at != running_.end() && dispatcher_.may_start(at->second.id);
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (const auto& [exchange, outcome] : receipts) {
      const auto node = running_.extract(exchange.delivery);
      if (!node) continue;
      if (outcome == Outcome::failed && exchange.error) {
        const TracedLog traced(exchange, shard_.log);
        fail(s_.judge ? s_.judge(node.mapped(), exchange)
                      : dispatcher_.failed(node.mapped(), *exchange.error));
      } else if (outcome == Outcome::done) {
        dispatcher_.ended(s_.judge ? s_.judge(node.mapped(), exchange)
                                   : dispatcher_.succeeded(node.mapped()));
      } else {
        dispatcher_.ended({.id = node.mapped().id});
      }
    }
    Result<void> written = co_await dispatcher_.flush();
    reader_.owner().wake();  // later messages of these keys
    co_return written;
  }

 private:
  void fail(Settlement end) {
    if (!end.awaits_destination) log_failure(shard_.log, s_.queue.name, "message", end);
    dispatcher_.ended(std::move(end));
  }

  QueueSource s_;
  Shard shard_;
  SampleBoard& board_;
  QueueReader reader_;
  Dispatcher dispatcher_;
  std::unordered_map<uint64_t, Delivery> running_;
  std::shared_ptr<GroupCounts> counts_ = std::make_shared<GroupCounts>();
  CountPace pace_;
  SteadyTime reading_since_ = kNotWaiting;
  milliseconds pause_{0};
  uint64_t last_handle_ = 0;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_queue_consumer(QueueSource source, BuildContext& context) {
  return std::make_unique<QueueConsumer>(std::move(source), context);
}

}  // namespace drom::durable
