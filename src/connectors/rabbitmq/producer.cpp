#include "connectors/rabbitmq/ends.hpp"
#include "connectors/rabbitmq/sender.hpp"
#include "spi/capabilities.hpp"

namespace drom::rabbitmq {
namespace {

class RabbitProducer final : public Producer {
 public:
  RabbitProducer(const EndpointOptions& options, Senders& senders)
      : options_(options.producer), shared_(options.sender), senders_(senders) {}

  bool pipelines() const override { return true; }
  bool defers_in_transaction() const override { return options_.transacted; }
  SendTraits traits() const override {
    return {options_.names_reply ? SendTraits::Asks::yes : SendTraits::Asks::unsure};
  }

  async<Result<void>> open() override {
    if (!std::exchange(joined_, true)) sender_ = senders_.join(shared_);
    return sender_->open();
  }
  async<> run(Batch& batch, Scope& scope) override { return sender_->send(batch, options_, scope); }
  async<> close() override {
    if (std::exchange(joined_, false)) co_await sender_->leave();
  }

 private:
  ProducerOptions options_;
  SenderOptions shared_;
  Senders& senders_;
  std::shared_ptr<Sender> sender_;
  bool joined_ = false;
};

}  // namespace

std::unique_ptr<Producer> make_producer(const EndpointOptions& options, BuildContext& context) {
  Senders& senders =
      context.shared<Senders>([&context] { return std::make_shared<Senders>(context); });
  return std::make_unique<RabbitProducer>(options, senders);
}

}  // namespace drom::rabbitmq
