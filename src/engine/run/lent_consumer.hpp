// A route's consumer for the time of one RouteLoop. The consumer itself outlives the loop, so a
// stopped route keeps its queue, its HTTP path and its position. Event loop thread only.
#pragma once

#include "drom/spi/endpoint.hpp"

namespace drom {

class LentConsumer final : public Consumer {
 public:
  explicit LentConsumer(Consumer& consumer) : consumer_(consumer) {}

  // A stopping loop works off an internal queue, which never ends while other routes fill it.
  // After this call the messages stay in the queue.
  void keep_queue() { keeps_queue_ = consumer_.traits().internal; }

  ConsumerTraits traits() const override { return consumer_.traits(); }
  async<Result<void>> open() override { return consumer_.open(); }
  async<Result<Batch>> poll(size_t max) override {
    return keeps_queue_ ? nothing() : consumer_.poll(max);
  }
  bool wants(const Exchange& exchange) const override {
    return !keeps_queue_ && consumer_.wants(exchange);
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    if (!keeps_queue_) return consumer_.settle(std::move(receipts));
    std::vector<Receipt> ended;
    for (Receipt& receipt : receipts)
      (receipt.outcome == Outcome::released ? released_ : ended).push_back(std::move(receipt));
    return consumer_.settle(std::move(ended));
  }
  void stop() override { consumer_.stop(); }
  async<> close() override {
    if (!released_.empty()) {
      // A queue in memory cannot refuse them.
      [[maybe_unused]] const Result<void> back = co_await consumer_.settle(std::move(released_));
    }
    co_await consumer_.close();
  }

 private:
  static async<Result<Batch>> nothing() { co_return Batch(); }

  Consumer& consumer_;
  bool keeps_queue_ = false;
  std::vector<Receipt> released_;  // go back in one call, which keeps their order
};

}  // namespace drom
