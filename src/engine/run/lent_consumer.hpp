// A route's consumer for the time of one RouteLoop. The consumer itself outlives the loop, so a
// stopped route keeps its queue, its HTTP path and its position. Event loop thread only.
#pragma once

#include "spi/forwarding.hpp"

namespace drom {

class LentConsumer final : public ForwardingConsumer {
 public:
  explicit LentConsumer(Consumer& consumer) : ForwardingConsumer(consumer) {}

  // A stopping loop works off an internal queue, which never ends while other routes fill it.
  // After this call the messages stay in the queue.
  void keep_queue() { keeps_queue_ = inner_->traits().internal; }

  async<Result<Batch>> poll(size_t max) override {
    return keeps_queue_ ? nothing() : inner_->poll(max);
  }
  bool wants(const Exchange& exchange) const override {
    return !keeps_queue_ && inner_->wants(exchange);
  }
  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    if (!keeps_queue_) return inner_->settle(std::move(receipts));
    std::vector<Receipt> ended;
    for (Receipt& receipt : receipts)
      (receipt.outcome == Outcome::released ? released_ : ended).push_back(std::move(receipt));
    return inner_->settle(std::move(ended));
  }
  async<> close() override {
    if (!released_.empty()) {
      // A queue in memory cannot refuse them.
      [[maybe_unused]] const Result<void> back = co_await inner_->settle(std::move(released_));
    }
    co_await inner_->close();
  }

 private:
  static async<Result<Batch>> nothing() { co_return Batch(); }

  bool keeps_queue_ = false;
  std::vector<Receipt> released_;  // go back in one call, which keeps their order
};

}  // namespace drom
