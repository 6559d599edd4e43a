#include "connectors/seda/seda_endpoint.hpp"

namespace drom::seda {
namespace {

class SedaConsumer final : public Consumer {
 public:
  SedaConsumer(Queue& queue, Options options, Clock& clock)
      : queue_(queue),
        options_(std::move(options)),
        clock_(clock),
        inbox_(queue.subscribe(options_.multiple_consumers)) {}
  SedaConsumer(const SedaConsumer&) = delete;
  SedaConsumer& operator=(const SedaConsumer&) = delete;
  ~SedaConsumer() override { queue_.unsubscribe(inbox_); }

  ConsumerTraits traits() const override {
    ConsumerTraits traits;
    traits.in_flight_max = options_.concurrent_consumers;
    traits.poll_max = std::max(kPollMax, options_.concurrent_consumers);
    traits.internal = true;
    traits.in_flight_option = "concurrentConsumers";
    return traits;
  }
  async<Result<void>> open() override {
    stopped_ = false;
    if (!options_.on_demand && !std::exchange(open_, true))
      inbox_->workers += options_.concurrent_consumers;
    co_return Result<void>();
  }

  // After stop(), returns the remaining queued items and then an empty batch.
  async<Result<Batch>> poll(size_t max) override {
    // Yield, or a route that sends to its own queue would starve other tasks and shutdown.
    if (!inbox_->items.empty()) co_await clock_.sleep(milliseconds(0));
    while (inbox_->items.empty() && !stopped_ && !options_.on_demand)
      co_await inbox_->consumers.wait(clock_, milliseconds::max());
    Batch batch;
    while (!inbox_->items.empty() && batch.size() < max) {
      Item item = std::move(inbox_->items.front());
      inbox_->items.pop_front();
      queue_.space.ring_one();
      if (is_stale(item)) {
        queue_.end(item, nullptr);
        continue;
      }
      const uint64_t delivery = item.exchange.delivery = queue_.next_delivery();
      batch.push_back(std::move(item.exchange));
      inbox_->running.emplace(delivery, std::move(item));
    }
    co_return batch;
  }
  bool wants(const Exchange& exchange) const override {
    const auto item = inbox_->running.find(exchange.delivery);
    return item == inbox_->running.end() || !is_stale(item->second);
  }

  // A failed exchange is not requeued, as in Camel. A source that waits for it gets the error.
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    // Released ones go back to the front; backwards, so that they keep their order.
    for (auto it = receipts.rbegin(); it != receipts.rend(); ++it)
      if (it->outcome == Outcome::released) give_back(std::move(it->exchange));
    for (Receipt& receipt : receipts) {
      if (receipt.outcome == Outcome::released) continue;
      const Item item = take(receipt.exchange.delivery);
      queue_.end(item, receipt.outcome == Outcome::failed ? receipt.exchange.error.get() : nullptr);
      if (item.reply) item.reply->answered(std::move(receipt.exchange));
    }
    co_return Result<void>();
  }

  void stop() override {
    stopped_ = true;
    if (options_.purge_when_stopping) purge();
    inbox_->consumers.ring_all();
  }
  async<> close() override {
    if (std::exchange(open_, false)) inbox_->workers -= options_.concurrent_consumers;
    co_return;
  }

 private:
  // Its message comes again from its source, so the copy must not overtake an earlier one.
  static bool is_stale(const Item& item) { return item.claim && item.claim->must_return(); }

  void give_back(Exchange exchange) {
    Item item = take(exchange.delivery);
    if (is_stale(item)) return queue_.end(item, nullptr);
    if (stopped_ && options_.purge_when_stopping) return drop(item);
    exchange.flow = Flow::running;
    exchange.error.reset();
    exchange.error_exhausted = false;
    item.exchange = std::move(exchange);
    inbox_->items.push_front(std::move(item));
    if (options_.on_demand) inbox_->consumers.ring_one();
  }
  void drop(const Item& item) {
    const Error error = purged();
    queue_.end(item, &error);
    if (item.reply) item.reply->failed(error);
  }
  void purge() {
    for (const Item& item : std::exchange(inbox_->items, {})) drop(item);
    queue_.space.ring_all();
  }
  Item take(uint64_t delivery) {
    auto node = inbox_->running.extract(delivery);
    return node.empty() ? Item() : std::move(node.mapped());
  }
  Error purged() const {
    return Error(ErrorKind::cancelled, "'seda:" + options_.name + "' was purged while stopping");
  }

  Queue& queue_;
  Options options_;
  Clock& clock_;
  std::shared_ptr<Inbox> inbox_;
  bool open_ = false;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(Queue& queue, const Options& options, Clock& clock) {
  return std::make_unique<SedaConsumer>(queue, options, clock);
}

}  // namespace drom::seda
