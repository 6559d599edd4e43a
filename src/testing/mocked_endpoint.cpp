#include "testing/mocked_endpoint.hpp"

#include <climits>
#include "drom/sql/database.hpp"
#include "spi/attachments/exchange_transactions.hpp"
#include "spi/call_record.hpp"
#include "testing/mock_reply.hpp"
#include "testing/stand_in_producer.hpp"

namespace drom::text_test {
namespace {

class Answers {
 public:
  Answers(Mocking mocking, Endpoint& real, const ComponentInfo& component, const Config& config)
      : reply_(std::move(mocking.script), real, component, config),
        mocks_(std::move(mocking.mocks)) {}

  bool has_reply() const { return reply_.script().reply.has_value(); }

  // `attempt` is null without a resilience policy.
  void give(Exchange& exchange, Attempt* attempt) const {
    std::optional<Error> error = mocks_.front()->arrive(exchange).error;
    if (error && error->status == 0) return exchange.fail(std::move(*error));
    if (!error)
      for (Mock* const mock : mocks_) mock->take(exchange);
    reply_.give(exchange, attempt, error ? error->status : 0);
  }

 private:
  MockReply reply_;
  std::vector<Mock*> mocks_;
};

class MockedProducer final : public StandInProducer {
 public:
  MockedProducer(std::unique_ptr<Producer> real, std::shared_ptr<const Answers> answers,
                 const Registry& registry)
      : StandInProducer(std::move(real)),
        answers_(std::move(answers)),
        database_(registry.find<sql::Database>(wrapped().data_source())) {}

 private:
  async<> send(Exchange& exchange, Scope&, Attempt* attempt) override {
    // Only a transaction that has begun keeps deferred sends in the outbox of its data source.
    if (database_ && exchange.unit) {
      Result<sql::Transaction*> joined = co_await sql::join(*exchange.unit, *database_);
      if (!joined) co_return exchange.fail(std::move(joined.error()));
    }
    answers_->give(exchange, attempt);
    if (interface_of<RemoteCall>(wrapped())) record_call(exchange);
  }

  std::shared_ptr<const Answers> answers_;
  sql::Database* database_;  // whose transaction the real one joins, or null
};

// With `answers` it serves `poll`, and does not wait.
class MockedConsumer final : public Consumer {
 public:
  MockedConsumer(Clock& clock, std::shared_ptr<const Answers> answers, size_t window = 0)
      : clock_(clock), answers_(std::move(answers)), window_(window) {}

  ConsumerTraits traits() const override { return {.unsettled_max = window_}; }
  async<Result<void>> open() override {
    stopped_ = false;
    co_return Result<void>();
  }
  async<Result<Batch>> poll(size_t) override {
    while (!answers_ && !stopped_) co_await stops_.wait(clock_, milliseconds::max());
    Batch out;
    if (stopped_ || !answers_->has_reply()) co_return out;
    Exchange exchange;
    answers_->give(exchange, nullptr);
    if (exchange.failed()) co_return std::move(*exchange.error);
    out.push_back(std::move(exchange));
    co_return out;
  }
  async<Result<void>> settle(std::vector<Receipt>) override { co_return Result<void>(); }
  void stop() override {
    stopped_ = true;
    stops_.ring_all();
  }
  async<> close() override { co_return; }

 private:
  Clock& clock_;
  std::shared_ptr<const Answers> answers_;
  size_t window_;
  WaitList stops_;
  bool stopped_ = false;
};

// It is OnDemand so that `poll` does not find the real one behind it.
class MockedEndpoint final : public ForwardingEndpoint, public OnDemand {
 public:
  MockedEndpoint(std::unique_ptr<Endpoint> real, std::shared_ptr<const Answers> answers,
                 std::function<void()> on_transactions, BuildContext& context)
      : ForwardingEndpoint(std::move(real)),
        answers_(std::move(answers)),
        on_transactions_(std::move(on_transactions)),
        context_(context) {}

  Result<std::unique_ptr<Producer>> make_producer() override {
    // The real producer enters itself in this table, but no transaction must begin for it.
    auto& table = context_.shared<TransactionTable>(std::make_shared<TransactionTable>);
    TransactionTable before = std::exchange(table, {});
    Result<std::unique_ptr<Producer>> real = inner_->make_producer();
    if (std::exchange(table, std::move(before)).keeper) on_transactions_();
    if (!real) return real;
    return std::unique_ptr<Producer>(
        std::make_unique<MockedProducer>(std::move(*real), answers_, context_.registry()));
  }
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    // The mock of a source that keeps its messages can wait for a group of any size.
    const std::optional<DeliverySemantics> semantics = traits().semantics;
    const bool keeps = semantics && semantics->source == DeliverySemantics::Source::redelivers;
    return std::unique_ptr<Consumer>(
        std::make_unique<MockedConsumer>(context_.clock(), nullptr, keeps ? INT_MAX : 0));
  }
  Result<std::unique_ptr<Consumer>> make_poller() override {
    return std::unique_ptr<Consumer>(std::make_unique<MockedConsumer>(context_.clock(), answers_));
  }
  bool only_reads() const override { return true; }
  // The route behind a mocked direct: need not be loaded.
  Result<void> verify() const override { return {}; }

 private:
  std::shared_ptr<const Answers> answers_;
  std::function<void()> on_transactions_;
  BuildContext& context_;
};

}  // namespace

std::unique_ptr<Endpoint> mocked_endpoint(std::unique_ptr<Endpoint> real, Mocking mocking,
                                          const ComponentInfo& component, const Config& config,
                                          BuildContext& context) {
  std::function<void()> on_transactions = std::move(mocking.on_transactions);
  mocking.script.name = real->uri();  // for the texts of errors
  auto answers = std::make_shared<const Answers>(std::move(mocking), *real, component, config);
  return std::make_unique<MockedEndpoint>(std::move(real), std::move(answers),
                                          std::move(on_transactions), context);
}

}  // namespace drom::text_test
