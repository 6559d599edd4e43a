// The target: sends through the client for its settings, or through the transactional clients of
// the engine.
#include <algorithm>

#include "connectors/kafka/kafka_endpoint.hpp"
#include "spi/attachments/late_send.hpp"
#include "spi/capabilities.hpp"
#include "spi/kept_form.hpp"

namespace drom::kafka {
namespace {

// Routes have already awaited their sends; remaining records belong to abandoned exchanges.
constexpr milliseconds kFlush{3000};

class KafkaProducer final : public Producer, public KeptForm {
 public:
  KafkaProducer(const Options& options, std::shared_ptr<Sender> sender)
      : options_(options), sender_(std::move(sender)) {}

  async<Result<void>> open() override {
    if (!std::exchange(joined_, true)) sender_->join();
    co_return sender_->open();
  }
  bool pipelines() const override { return true; }
  SendTraits traits() const override { return {.keeps_order = true}; }
  bool defers_in_transaction() const override { return options_.defers; }
  void prepare_to_keep(Message& message) const override {
    if (options_.serde || message.body.is_list()) preserve_body(message);
  }

  async<> run(Batch& batch, Scope& scope) override {
    if (!sender_->usable() && std::ranges::none_of(batch, is_late)) {
      Result<void> opened = co_await sender_->ready();
      if (!opened) {
        for (Exchange& exchange : batch) exchange.fail(opened.error());
        co_return;
      }
    }
    co_await sender_->send(batch, options_, scope);
  }

  async<> close() override {
    if (std::exchange(joined_, false)) co_await sender_->leave(kFlush);
  }

 private:
  Options options_;
  std::shared_ptr<Sender> sender_;
  bool joined_ = false;
};

class TransactionalProducer final : public Producer, public KeptForm {
 public:
  TransactionalProducer(TargetPtr target, std::shared_ptr<Transactions> transactions,
                        TransactionTable& table)
      : target_(std::move(target)), transactions_(std::move(transactions)), table_(table) {}

  bool defers_in_transaction() const override { return target_->options.defers; }
  void prepare_to_keep(Message& message) const override {
    if (target_->options.serde || message.body.is_list()) preserve_body(message);
  }
  // All effects are in the transaction of the exchanges, unless a database transaction is open and
  // would not undo them.
  bool takes_batches() const override { return target_->options.defers; }
  bool pipelines() const override { return target_->options.defers; }
  async<> run(Batch& batch, Scope& scope) override {
    // Routes that send to the same URI share a producer, and only one of them was known before.
    if (!table_.routes.contains(scope.route)) table_.routes.emplace(scope.route);
    co_await transactions_->send(batch, target_, scope);
  }

 private:
  TargetPtr target_;
  std::shared_ptr<Transactions> transactions_;
  TransactionTable& table_;
};

}  // namespace

std::unique_ptr<Producer> make_producer(const Options& options, std::shared_ptr<Sender> sender) {
  return std::make_unique<KafkaProducer>(options, std::move(sender));
}

std::unique_ptr<Producer> make_transactional_producer(TargetPtr target,
                                                      std::shared_ptr<Transactions> transactions,
                                                      TransactionTable& table) {
  return std::make_unique<TransactionalProducer>(std::move(target), std::move(transactions), table);
}

}  // namespace drom::kafka
