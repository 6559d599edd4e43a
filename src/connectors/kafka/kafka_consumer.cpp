// The Kafka source. Turns records from the subscription's window into exchanges, singly or in
// batches, and reports their outcomes to the window.
#include <algorithm>
#include <unordered_map>

#include "connectors/kafka/kafka_endpoint.hpp"
#include "connectors/kafka/kafka_message.hpp"
#include "connectors/kafka/kafka_serde.hpp"
#include "spi/capabilities.hpp"
#include "spi/grouped_messages.hpp"
#include "spi/source_failures.hpp"

namespace drom::kafka {
namespace {

using Fate = PartitionWindow::Fate;

constexpr size_t kPollMax = 256;
constexpr size_t kPollBytes = size_t{8} << 20U;    // a poll copies its records
constexpr size_t kTransactionMax = 2000;           // records
constexpr uint64_t kBatchBit = uint64_t{1} << 63;  // marks a delivery of several records

const rd_kafka_message_t& record_of(const PartitionWindow::Taken& taken) {
  return *static_cast<const rd_kafka_message_t*>(taken.record);
}

Fate fate_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::done: return Fate::done;
    case Outcome::failed: return Fate::failed;
    case Outcome::released: break;
  }
  return Fate::released;
}

class KafkaConsumer final : public Consumer,
                            public HoldAware,
                            public Redelivering,
                            public KnowsDueWork {
 public:
  KafkaConsumer(const Shard& services, const Options& options, ClientSettings settings,
                std::shared_ptr<Transactions> transactions, SampleBoard& board,
                const Downstream& route)
      : s_(services),
        options_(options),
        news_(s_.clock.make_alarm()),
        transactions_(std::move(transactions)),
        board_(board),
        route_(route),
        failures_(s_.clock, s_.rng),
        subscription_(s_, options_, std::move(settings), [this] { news_->ring(); }) {}
  ~KafkaConsumer() override { transactions_->closed(subscription_); }
  KafkaConsumer(const KafkaConsumer&) = delete;
  KafkaConsumer& operator=(const KafkaConsumer&) = delete;

  DueWork due_work() const override {
    return {.failing_since = retries_.failing_since(s_.clock.steady()),
            .pending = !subscription_.has_joined()};
  }
  async<Result<void>> confirm_drained() override { return subscription_.confirm_drained(); }
  ConsumerTraits traits() const override {
    const Options options = sized();
    ConsumerTraits traits{.keyed = true, .reports_reads = true};
    // A transaction commits consecutive offsets when its exchange ends.
    if (!transactions_->wanted()) traits.unsettled_max = options.window;
    traits.window_option = "window";
    if (options.batching) {
      traits.window = options.window / options.poll_max;
      return traits;
    }
    traits.in_flight_max = options.consumers;
    traits.in_flight_option = "consumersCount";
    traits.poll_max = std::min({kPollMax, options.poll_max, options.window});
    traits.window = options.window;
    return traits;
  }

  std::string name_of(const Exchange& exchange) const override {
    const Headers& headers = exchange.message.headers;
    const Value* const partition = headers.find("kafka.partition");
    const Value* const offset = headers.find("kafka.offset");
    if (!partition || !offset) return {};
    return "the record at offset " + offset->to_text() + " of " +
           std::string(headers.text(kTopic)) + "-" + partition->to_text();
  }

  async<Result<void>> open() override {
    stopped_ = false;
    options_ = sized();
    if (route_.opens_unit) options_.commits = true;  // whatever enableAutoCommit says
    if (!options_.commits && !std::exchange(warned_, true)) s_.log.warn(options_.uri, unkept());
    transactions_->end_left_open(options_.consumers);
    Result<void> opened = co_await subscription_.open();
    if (!opened) co_return opened;
    transactions_->opened(subscription_);
    board_.add(this, lag_samples(options_.uri, [this] { return subscription_.lags(); }));
    co_return opened;
  }

  async<Result<Batch>> poll(size_t max) override {
    const SteadyTime deadline = s_.clock.steady() + options_.poll_timeout;
    while (!stopped_) {
      if (std::optional<Error> told = subscription_.told()) co_return std::move(*told);
      const bool held = failures_.held();
      Batch batch;
      if (!held) batch = options_.batching ? co_await next_batch() : hand_out(max);
      if (!batch.empty() && options_.serde) co_return co_await deserialize(std::move(batch));
      if (!batch.empty()) co_return batch;
      const SteadyTime now = s_.clock.steady();
      if (now >= deadline) {
        if (std::optional<Error> trouble = subscription_.trouble()) co_return std::move(*trouble);
        break;
      }
      const SteadyTime next =
          std::min(deadline, held ? failures_.held_until() : subscription_.window().next_retry());
      const milliseconds wait = std::chrono::ceil<milliseconds>(next - now);
      if (!stopped_) co_await news_->wait(std::max(milliseconds(1), wait));
    }
    co_return Batch();
  }

  // Since the poll, an earlier record might have failed or the partition been revoked.
  bool wants(const Exchange& exchange) const override {
    const PartitionWindow& window = subscription_.window();
    const auto batch = batches_.find(exchange.delivery);
    if (batch == batches_.end()) return window.may_begin(exchange.delivery);
    return std::ranges::all_of(batch->second,
                               [&](uint64_t handle) { return window.may_begin(handle); });
  }

  void held(const Exchange& exchange) override {
    const auto batch = batches_.find(exchange.delivery);
    if (batch == batches_.end()) return subscription_.unblock(exchange.delivery);
    for (const uint64_t handle : batch->second) subscription_.unblock(handle);
  }
  bool stalled() const override { return subscription_.stalled(); }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    if (transactions_->wanted()) {
      for (const Transactions::Group& group : transactions_->by_ticket(receipts))
        co_await settle_group(group);
    } else {
      for (const Receipt& receipt : receipts)
        settle_records(receipt.exchange, fate_of(receipt.outcome));
    }
    subscription_.settled();
    co_return Result<void>();
  }

  void stop() override {
    stopped_ = true;
    news_->ring();
  }

  async<> close() override {
    board_.remove(this);
    transactions_->closed(subscription_);
    co_await subscription_.close();
    batches_.clear();
  }

 private:
  // While the registry fails, the records stay in their topic and reach no error handler.
  async<Result<Batch>> deserialize(Batch batch) {
    Result<void> read = co_await options_.serde->read(batch);
    if (read) co_return batch;
    std::vector<Receipt> receipts;
    for (Exchange& exchange : batch) receipts.push_back({std::move(exchange), Outcome::released});
    static_cast<void>(co_await settle(std::move(receipts)));
    // not_connected would make the consumer leave its group.
    if (read.error().retryable()) read.error().kind = ErrorKind::transient;
    co_return std::move(read.error());
  }

  // Uses larger default sizes when records share transactions, to amortise the commit.
  Options sized() const {
    Options out = options_;
    const bool shared = transactions_->wanted() && !out.batching && !out.sizes_given;
    if (shared) out.window = out.poll_max = kTransactionMax;
    return out;
  }

  std::string unkept() const {
    return "nothing commits the offsets of this source (enableAutoCommit=false, and no transacted "
           "block): every start reads again from " +
           std::string(options_.keeps_start ? "where the group began"
                                            : "where autoOffsetReset or seekTo says");
  }

  std::vector<PartitionWindow::Taken>& take(size_t max) {
    taken_.clear();
    PartitionWindow& window = subscription_.window();
    const auto limit = [&] {
      if (options_.batching) return max;
      return std::min(max, kPollBytes * window.held() / (window.held_bytes() + 1) + 1);
    };
    window.take(limit(), s_.clock.steady(), taken_);
    if (!taken_.empty()) return taken_;
    subscription_.drain();
    window.take(limit(), s_.clock.steady(), taken_);
    return taken_;
  }

  Batch hand_out(size_t max) {
    Batch batch;
    const std::vector<PartitionWindow::Taken>& taken = take(std::min(max, options_.poll_max));
    batch.reserve(taken.size());
    BodyReader reader;
    for (const PartitionWindow::Taken& one : taken) {
      Exchange& exchange = batch.emplace_back();
      fill(exchange, record_of(one), reader, options_.keeps_envelope);
      exchange.delivery = one.handle;
      exchange.redelivered = subscription_.may_have_run(one.partition, record_of(one));
      // Records without a key are ordered by partition if they can run at once or in a batch.
      // Transactions always are, because they commit consecutive offsets.
      const bool transactional = transactions_->wanted();
      if (transactional || (exchange.key.empty() && (options_.consumers > 1 || route_.shares_unit)))
        exchange.sequence = std::string(1, '\0') + std::to_string(one.partition);
      if (transactional) give_ticket(exchange, {one.handle});
    }
    return batch;
  }

  // Waits until a batch is full, if that was asked for. Nothing is taken from the window before.
  async<Batch> next_batch() {
    PartitionWindow& window = subscription_.window();
    if (options_.batch_wait.count() > 0 && window.ready(s_.clock.steady())) {
      const SteadyTime deadline = s_.clock.steady() + options_.batch_wait;
      while (!stopped_ && window.held() - window.out() < options_.poll_max) {
        subscription_.drain();
        const SteadyTime now = s_.clock.steady();
        if (now >= deadline || window.failing() > 0 || subscription_.is_full()) break;
        if (window.held() - window.out() >= options_.poll_max) break;
        co_await news_->wait(std::chrono::ceil<milliseconds>(deadline - now));
      }
    }
    Batch batch;
    if (!stopped_) make_batch(batch);
    co_return batch;
  }

  void make_batch(Batch& batch) {
    const std::vector<PartitionWindow::Taken>& taken = take(options_.poll_max);
    if (taken.empty()) return;
    BodyReader reader;
    List bodies, keys, records;
    bool keyed = false;
    const bool describes = options_.record_metadata || options_.serde;  // ids can be in headers
    const bool keeps = options_.keeps_envelope;
    const auto members = std::make_shared<GroupedMessages>();
    members->form = keeps ? GroupedMessages::Form::records : GroupedMessages::Form::bodies;
    std::vector<uint64_t> handles;
    bodies.reserve(taken.size());
    keys.reserve(taken.size());
    handles.reserve(taken.size());
    for (const PartitionWindow::Taken& one : taken) {
      const rd_kafka_message_t& record = record_of(one);
      if (keeps) {
        Exchange member;
        fill(member, record, reader, true);
        add_member(*members, member);
        bodies.push_back(std::move(member.message.body));
      } else {
        bodies.push_back(reader.read(record));
      }
      if (keeps && !members->headers_differ) members->headers_differ = has_own_headers(record);
      keys.push_back(key_value_of(record));
      keyed = keyed || record.key;
      if (describes) records.push_back(describe(record));
      handles.push_back(one.handle);
    }
    Message message;
    message.headers.append(kBatchSize, Value(static_cast<int64_t>(bodies.size())));
    message.headers.append(kTopic, Value(rd_kafka_topic_name(record_of(taken.front()).rkt)));
    if (keyed) message.headers.append(kKey, members->keys = std::move(keys));
    if (describes) message.headers.append(kRecords, Value(std::move(records)));
    message.body = members->list = std::move(bodies);
    if (keeps) members->replaced = message.headers;
    Exchange exchange(std::move(message));
    if (keeps || keyed) attach_lasting(exchange, typeid(GroupedMessages), members);
    exchange.delivery = kBatchBit | ++last_batch_;
    exchange.redelivered = std::ranges::any_of(taken, [this](const PartitionWindow::Taken& one) {
      return subscription_.may_have_run(one.partition, record_of(one));
    });
    const bool transactional = transactions_->wanted();
    // The next batch can repeat a key, so batches run in sequence.
    if (keyed || transactional) exchange.sequence = "batch";
    if (keyed) exchange.key = options_.group;  // and so they must behind a store
    if (transactional) give_ticket(exchange, handles);
    batches_.emplace(exchange.delivery, std::move(handles));
    batch.push_back(std::move(exchange));
  }

  void give_ticket(Exchange& exchange, std::vector<uint64_t> handles) {
    exchange.transaction = transactions_->give_ticket(&subscription_, std::move(handles));
  }

  async<> settle_group(const Transactions::Group& group) {
    using Verdict = Transactions::Verdict;
    const auto ended_well = [](const Receipt* one) { return one->outcome == Outcome::done; };
    const bool done = std::ranges::all_of(group, ended_well);
    const Verdict verdict = co_await transactions_->settle(group, done);
    for (const Receipt* const receipt : group) {
      Fate fate = fate_of(receipt->outcome);
      if (verdict == Verdict::committed) {
        retries_.ended(static_cast<int64_t>(receipt->exchange.delivery));
        if (const auto batch = batches_.extract(receipt->exchange.delivery))
          for (const uint64_t handle : batch.mapped()) retries_.ended(static_cast<int64_t>(handle));
        continue;
      }
      // If no record is at fault, the first takes the backoff and the others wait behind it.
      if (verdict == Verdict::undone && fate == Fate::done)
        fate = done && receipt == group.front() ? Fate::failed : Fate::released;
      settle_records(receipt->exchange, fate);
    }
  }

  void settle_records(const Exchange& exchange, Fate fate) {
    const Error* error = exchange.error.get();
    if (!(exchange.delivery & kBatchBit)) return settle_record(exchange.delivery, fate, error);
    const auto batch = batches_.extract(exchange.delivery);
    if (batch.empty()) return;
    bool logs = true;  // once for the batch
    for (const uint64_t handle : batch.mapped())
      settle_record(handle, fate, error, std::exchange(logs, false));
  }

  // A record is never given up, so only the waits that the target asks for matter here.
  void settle_record(uint64_t handle, Fate fate, const Error* error, bool logs = true) {
    const auto id = static_cast<int64_t>(handle);
    const bool asked = fate == Fate::failed && error && error->retry_after;
    if (asked) failures_.failed(id, error);
    if (fate == Fate::done && !failures_.empty()) failures_.succeeded(id);
    if (fate == Fate::done) retries_.ended(id);
    if (fate == Fate::failed)
      retries_.failed(
          id, s_.clock.steady(),
          std::max(options_.policy.retry.maximum, asked ? *error->retry_after : milliseconds(0)));
    subscription_.settle(handle, fate, logs ? error : nullptr,
                         asked ? failures_.due(id) : SteadyTime::min());
  }

  Shard s_;
  Options options_;
  std::unique_ptr<Alarm> news_;
  std::shared_ptr<Transactions> transactions_;
  SampleBoard& board_;
  const Downstream& route_;
  SourceFailures failures_;
  RetryWatch retries_;
  std::vector<PartitionWindow::Taken> taken_;  // scratch
  std::unordered_map<uint64_t, std::vector<uint64_t>> batches_;
  uint64_t last_batch_ = 0;
  bool stopped_ = false;
  bool warned_ = false;
  Subscription subscription_;  // last: it calls back
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(const Shard& services, const Options& options,
                                        ClientSettings settings,
                                        std::shared_ptr<Transactions> transactions,
                                        SampleBoard& board, const Downstream& route) {
  return std::make_unique<KafkaConsumer>(services, options, std::move(settings),
                                         std::move(transactions), board, route);
}

}  // namespace drom::kafka
