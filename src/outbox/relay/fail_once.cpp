#include "outbox/relay/fail_once.hpp"

#include "spi/forwarding.hpp"
#include "spi/placement.hpp"

namespace drom::outbox {
namespace {

std::string event_of_row(const Exchange& exchange) {
  const Value* const id = exchange.message.headers.find("outbox.eventId");
  return id ? id->to_text() : "";
}

// Hands out one event at a time until it has failed, so that none overtakes the duplicate.
class FailingOnce final : public ForwardingConsumer {
 public:
  FailingOnce(std::unique_ptr<Consumer> relay, std::string uri, BuildContext& context)
      : ForwardingConsumer(std::move(relay)),
        uri_(std::move(uri)),
        log_(context.log()),
        progress_(FailOnce::of(context.registry())),
        settled_(context.clock().make_alarm()) {
    ++progress_.relays;
  }

  void stop() override {
    inner_->stop();
    settled_->ring();
  }

  async<Result<Batch>> poll(size_t max) override {
    if (state_ == State::sending) co_await settled_->wait(milliseconds::max());
    if (state_ == State::sending) co_return Batch();
    const size_t wanted = state_ == State::armed ? 1 : max;
    Result<Batch> batch = co_await inner_->poll(wanted);
    if (batch)
      for (const Exchange& exchange : *batch) polled(exchange);
    co_return batch;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (Receipt& receipt : receipts)
      if (receipt.exchange.delivery == delivery_) ended(receipt);
    Result<void> settled = co_await inner_->settle(std::move(receipts));
    settled_->ring();
    co_return settled;
  }

 private:
  enum class State : uint8_t { armed, sending, failed, repeating, done };

  void polled(const Exchange& exchange) {
    if (state_ == State::armed) {
      state_ = State::sending;
      event_ = event_of_row(exchange);
      delivery_ = exchange.delivery;
      ++progress_.begun;
    } else if (state_ == State::failed && event_of_row(exchange) == event_) {
      state_ = State::repeating;
      delivery_ = exchange.delivery;
    }
  }

  void ended(Receipt& receipt) {
    if (state_ == State::repeating) {
      state_ = State::done;
      ++progress_.ended;
    } else if (state_ == State::sending && receipt.outcome != Outcome::done) {
      state_ = State::armed;
      --progress_.begun;
    } else if (state_ == State::sending) {
      state_ = State::failed;
      receipt.outcome = Outcome::released;
      log_.warn(uri_, "failed on purpose at outbox.sent: event " + event_ +
                          " is sent but not marked, and will be sent again");
    }
  }

  std::string uri_;
  Log& log_;
  FailOnce& progress_;
  std::unique_ptr<Alarm> settled_;
  State state_ = State::armed;
  std::string event_;
  uint64_t delivery_ = 0;
};

}  // namespace

FailOnce& FailOnce::of(Registry& registry) {
  if (!registry.find<FailOnce>(kProperty)) registry.bind(kProperty, std::make_shared<FailOnce>());
  return *registry.find<FailOnce>(kProperty);
}

Result<std::unique_ptr<Consumer>> failing_once(std::unique_ptr<Consumer> relay, std::string uri,
                                               BuildContext& context) {
  const std::string point = context.properties().property(FailOnce::kProperty).value_or("");
  if (point.empty()) return relay;
  if (point != FailOnce::kSent)
    return Error(ErrorKind::config, "drom.failOnce cannot be '" + point + "'", "use outbox.sent");
  Placement::of(context).pin(FailOnce::kProperty);
  return std::unique_ptr<Consumer>(
      std::make_unique<FailingOnce>(std::move(relay), std::move(uri), context));
}

}  // namespace drom::outbox
