// The relay of one subscriber: an ordinary one on its own table, with the distributor that fills
// it.
#include "outbox/relay/distributor.hpp"
#include "outbox/table/subscribers.hpp"
#include "rt/run_all.hpp"
#include "spi/capabilities.hpp"

namespace drom::outbox {
namespace {

OutboxOptions for_queue(OutboxOptions options) {
  options.uri += "?subscriber=" + options.subscriber;
  options.table = subscriber_table(options.table, options.subscriber);
  options.subscriber.clear();
  options.is_queue = true;
  return options;
}

class SubscriberConsumer final : public ForwardingConsumer, public HoldAware, public KnowsDueWork {
 public:
  SubscriberConsumer(std::string name, std::unique_ptr<Consumer> queue,
                     std::shared_ptr<Distributor> distributor)
      : ForwardingConsumer(std::move(queue)),
        name_(std::move(name)),
        distributor_(std::move(distributor)) {}

  DueWork due_work() const override {
    return interface_of<KnowsDueWork>(*inner_)->due_work().with(distributor_->due_work());
  }
  async<Result<void>> confirm_drained() override {
    const Result<void> copied = co_await distributor_->confirm_drained();
    if (!copied) co_return copied;
    co_return co_await interface_of<KnowsDueWork>(*inner_)->confirm_drained();
  }
  bool needs_time_limit() const override { return true; }
  async<Result<void>> open() override {
    Result<void> opened;
    if (!joined_) opened = co_await distributor_->prepare_queue(name_);
    if (opened) opened = co_await inner_->open();
    if (!opened || joined_) co_return opened;
    opened = co_await distributor_->join();
    joined_ = opened.ok();
    co_return opened;
  }
  async<> close() override {
    std::vector<async<>> closing;  // concurrently: each can wait for the database
    if (std::exchange(joined_, false)) closing.push_back(distributor_->leave());
    closing.push_back(inner_->close());
    co_await run_all(std::move(closing));
  }

 private:
  std::string name_;
  std::shared_ptr<Distributor> distributor_;
  bool joined_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_subscriber(const OutboxServices& services,
                                          const OutboxOptions& options,
                                          std::shared_ptr<Distributor> distributor) {
  distributor->expect(options.subscriber);
  return std::make_unique<SubscriberConsumer>(
      options.subscriber, make_consumer(services, for_queue(options)), std::move(distributor));
}

}  // namespace drom::outbox
