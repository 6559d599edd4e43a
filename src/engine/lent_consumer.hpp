// A route's consumer for the time of one RouteLoop. The consumer itself outlives the loop, so a
// stopped route keeps its queue, its HTTP path and its position. Event loop thread only.
#pragma once

#include <algorithm>
#include <deque>

#include "drom/spi/endpoint.hpp"

namespace drom {

class LentConsumer final : public Consumer {
 public:
  // `serial` is the engine's counter, from which the loop numbers each batch right after the poll.
  LentConsumer(Consumer& consumer, const uint64_t& serial) : consumer_(consumer), serial_(serial) {}

  // A stopping loop works off an internal queue, which never ends while other routes fill it.
  // After this call the messages stay in the queue.
  void keep_queue() { keeps_queue_ = consumer_.traits().internal; }
  // Whether the exchange, or the one that it is a copy of, came from a recent poll.
  bool delivered(const Exchange& exchange) const {
    return std::ranges::any_of(polls_, [&](const Serials& poll) {
      return poll.first <= exchange.serial && exchange.serial <= poll.last;
    });
  }

  ConsumerTraits traits() const override { return consumer_.traits(); }
  async<Result<void>> open() override { return consumer_.open(); }
  async<Result<Batch>> poll(size_t max) override {
    if (keeps_queue_) co_return Batch();
    Result<Batch> polled = co_await consumer_.poll(max);
    if (polled && !polled->empty()) polls_.push_back({serial_ + 1, serial_ + polled->size()});
    if (polls_.size() > kPollsKept) polls_.pop_front();
    co_return polled;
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
  static constexpr size_t kPollsKept = 4096;
  struct Serials {
    uint64_t first, last;
  };

  Consumer& consumer_;
  const uint64_t& serial_;
  std::deque<Serials> polls_;
  bool keeps_queue_ = false;
  std::vector<Receipt> released_;  // go back in one call, which keeps their order
};

}  // namespace drom
