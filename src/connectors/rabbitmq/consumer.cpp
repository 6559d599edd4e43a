#include <unordered_map>

#include "connectors/rabbitmq/consumer_link.hpp"
#include "connectors/rabbitmq/ends.hpp"
#include "machines/retry_backlog.hpp"
#include "spi/capabilities.hpp"
#include "spi/redelivering.hpp"
#include "spi/unreadable.hpp"

namespace drom::rabbitmq {
namespace {

constexpr size_t kPollMax = 64;
// The bits above the tag identify the connection, because tags restart at 1 on each.
constexpr int kEpochShift = 48;
constexpr uint64_t kTagMask = (uint64_t{1} << kEpochShift) - 1;
// While nothing succeeds, the delay doubles up to this many times.
constexpr int64_t kRoundsMax = 4;
constexpr const char* kRedelivered = "rabbitmq.redelivered";
constexpr const char* kDeliveryCount = "rabbitmq.deliveryCount";

class RabbitConsumer final : public Consumer, public HoldAware, public Redelivering {
 public:
  RabbitConsumer(EndpointOptions options, BuildContext& context)
      : options_(options.consumer),
        uri_(options.uri),
        env_(context.env()),
        clock_(context.clock()),
        log_(context.log()),
        rng_(context.shard().rng),
        alarm_(clock_.make_alarm()),
        backlog_(retry_rules(options_)),
        link_(context, std::move(options), [this] { alarm_->ring(); }) {}

  ConsumerTraits traits() const override {
    ConsumerTraits traits;
    traits.in_flight_max = options_.concurrent;
    traits.window = traits.unsettled_max = options_.prefetch;
    traits.poll_max = std::max(std::min<size_t>(kPollMax, options_.prefetch), options_.concurrent);
    traits.overtakes = true;
    return traits;
  }

  // A classic queue counts no deliveries.
  std::string name_of(const Exchange& exchange) const override {
    const Message& message = exchange.message;
    if (!is_redelivered(message) ||
        earlier_deliveries(held_.at(exchange.delivery).delivery.message) > 0)
      return {};
    return "message '" + std::string(message.headers.text("rabbitmq.messageId")) +
           "' with the checksum " +
           std::to_string(static_cast<uint32_t>(message_number(message.body.raw())));
  }
  bool gives_up() const override {
    return options_.rejects == Rejects::always ||
           (options_.rejects == Rejects::by_kind && options_.has_dead_letters);
  }
  void restarts_were_clean() override { received_ = true; }

  async<Result<void>> open() override {
    stopped_ = false;
    held_.clear();
    backlog_.clear();
    epoch_ = (epoch_ + 1) & 0xFFFF;
    if (!tried_) warn_of_limit();
    opening_ = true;
    Result<void> opened = co_await link_.open();
    opening_ = false;
    const bool first = !std::exchange(tried_, true);
    if (!opened && first && options_.must_connect) opened.error().kind = ErrorKind::config;
    co_return opened;
  }

  async<Result<Batch>> poll(size_t max) override {
    while (!stopped_) {
      const SteadyTime now = clock_.steady();
      Result<Batch> batch = take(std::min(max, backlog_.allowed(now)), now);
      if (!batch || !batch->empty()) co_return batch;
      const milliseconds limit = backlog_.until_due(now);
      co_await alarm_->wait(limit);
    }
    co_return Batch();
  }

  bool wants(const Exchange&) const override {
    return !link_.over() && !backlog_.blocks({}, clock_.steady());
  }

  void held(const Exchange& exchange) override {
    backlog_.left(exchange.delivery);
    alarm_->ring();
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    std::vector<Settlement> out;
    const SteadyTime now = clock_.steady();
    for (const Receipt& receipt : receipts) {
      const uint64_t id = receipt.exchange.delivery;
      // A tag of an earlier connection: the broker has already requeued its message.
      if (!held_.contains(id)) continue;
      backlog_.left(id);
      switch (receipt.outcome) {
        case Outcome::done:
          failed_in_row_ = 0;
          backlog_.succeeded(now);
          out.push_back(finish(id, Disposition::ack, reply_to(held_.at(id).delivery, receipt)));
          break;
        // A requeue would increase its delivery count. At a stop, closing the connection does it.
        case Outcome::released: backlog_.put_back(id, {}); break;
        case Outcome::failed:
          if (rejects(id, receipt.exchange.error ? *receipt.exchange.error : Error(), now))
            out.push_back(finish(id, Disposition::reject));
          break;
      }
    }
    link_.settle(std::move(out));
    link_.widen(backlog_.beside_prefetch());
    alarm_->ring();
    co_return Result<void>();
  }

  void stop() override {
    stopped_ = true;
    if (opening_) link_.give_up();
    alarm_->ring();
  }

  async<> close() override { return link_.close(); }

 private:
  // An unsettled message, kept where the route cannot change it.
  struct Held {
    Delivery delivery;
    SteadyTime since;
    bool returns = false;  // is requeued when it is due
  };

  static bool is_redelivered(const Message& message) {
    const Value* const flag = message.headers.find(kRedelivered);
    return flag && *flag == Value(true);
  }

  // Only quorum queues count. On a first delivery the header is the sender's.
  static int64_t earlier_deliveries(const Message& message) {
    const Value* const count = message.headers.find(kDeliveryCount);
    return count && is_redelivered(message) ? count->to_int().value_or(0) : 0;
  }

  void warn_of_limit() {
    if (!options_.may_drop) return;
    log_.warn("rabbitmq", uri_ + ": a quorum queue drops what was delivered too often (RabbitMQ " +
                              "from 4.0 on: 20 times, restarts included); give it " +
                              "deadLetterExchange and deadLetterQueue, or " +
                              "arg.queue.x-delivery-limit=-1");
  }

  Result<Batch> take(size_t max, SteadyTime now) {
    Batch batch;
    do {
      take_due(max, now, batch);
      // Also reports the end of the link during a pause.
      Result<std::vector<Delivery>> taken = link_.take(max - batch.size());
      if (!taken) return taken.error();
      batch.reserve(batch.size() + taken->size());
      for (Delivery& delivery : *taken) {
        const uint64_t id = epoch_ << kEpochShift | delivery.tag;
        held_.emplace(id, Held{std::move(delivery), now});
        begin(id, batch);
      }
    } while (batch.size() < max && backlog_.rewind());
    return batch;
  }

  void take_due(size_t max, SteadyTime now, Batch& batch) {
    std::vector<Settlement> requeued;
    while (batch.size() < max) {
      const std::optional<uint64_t> id = backlog_.next(now);
      if (!id) break;
      if (held_.at(*id).returns)
        requeued.push_back(finish(*id, Disposition::requeue));
      else
        begin(*id, batch);
    }
    link_.settle(std::move(requeued));
  }

  void begin(uint64_t id, Batch& batch) {
    if (!backlog_.start(id, {})) return;
    const Delivery& delivery = held_.at(id).delivery;
    Exchange& exchange = batch.emplace_back(delivery.message);
    exchange.delivery = id;
    if (!delivery.reply_to.empty()) exchange.pattern = ExchangePattern::in_out;
    if (const int64_t failures = backlog_.failures(id); failures > 0) {
      Headers& headers = exchange.message.headers;
      headers.set(kRedelivered, Value(true));
      if (options_.counts_deliveries || headers.find(kDeliveryCount))
        headers.set(kDeliveryCount, Value(earlier_deliveries(delivery.message) + failures));
    }
    if (std::exchange(received_, true) || options_.rejects == Rejects::never) return;
    if (const int64_t count = earlier_deliveries(delivery.message); count >= kDeliveriesToSetAside)
      fail_unreadable(exchange, set_aside_error(count));
  }

  Settlement finish(uint64_t id, Disposition answer, std::optional<Outgoing> reply = {}) {
    if (answer == Disposition::requeue) backlog_.returned(id);
    backlog_.settled(id, {});
    held_.erase(id);
    return {id & kTagMask, answer, std::move(reply)};
  }

  // Builds the reply from the route's final message, if one was requested.
  std::optional<Outgoing> reply_to(const Delivery& request, const Receipt& receipt) {
    if (request.reply_to.empty()) return std::nullopt;
    ProducerOptions options;
    options.persistent = false;
    const EvalScope scope{env_, {}, {}};
    Result<Outgoing> reply = to_wire(receipt.exchange, options, scope, clock_.wall());
    if (!reply) {
      log_.warn("rabbitmq", uri_ + ": a reply cannot be sent: " + reply.error().message());
      return std::nullopt;
    }
    reply->routing_key = request.reply_to;
    if (!request.correlation_id.empty()) reply->correlation_id = request.correlation_id;
    return std::move(*reply);
  }

  // False: the message waits in the backlog.
  bool rejects(uint64_t id, const Error& error, SteadyTime now) {
    Held& held = held_.at(id);
    const Message& message = held.delivery.message;
    const bool limited = options_.rejects == Rejects::always;
    // A classic queue counts nothing, so the delay grows with each window of failures in a row.
    const int64_t rounds = limited ? 0 : std::min(failed_in_row_ / options_.prefetch, kRoundsMax);
    const RetryBacklog::Delivery delivery{
        id, std::max(earlier_deliveries(message), rounds), is_redelivered(message),
        message_number(message.headers.text("rabbitmq.messageId")) ^
            message_number(message.body.raw())};
    const Verdict verdict = backlog_.failed(delivery, error, now, rng_.next());
    if (verdict.give_up && gives_up()) {
      log_.warn("rabbitmq", uri_ + ": a message is rejected: " + error.what);
      return true;
    }
    if (verdict.give_up && !warned_) {
      warned_ = true;
      log_.warn("rabbitmq",
                uri_ + ": a message that cannot succeed is put back and comes again; give " +
                    "deadLetterExchange, or the route a dead letter channel, or " +
                    "rejectAndDontRequeue=true where the queue has dead letters of its own");
    }
    if (verdict.counts) ++failed_in_row_;
    // One message that waits too long would make the broker close the channel of all.
    const bool overdue = now - held.since >= options_.consumer_timeout / 6 * 5;
    held.returns = (verdict.counts && !limited) || (overdue && !backlog_.probing());
    backlog_.retry(id, {}, now + verdict.delay);
    return false;
  }

  ConsumerOptions options_;
  std::string uri_;
  const EvalEnv& env_;
  Clock& clock_;
  Log& log_;
  Rng& rng_;
  std::unique_ptr<Alarm> alarm_;
  uint64_t epoch_ = 0;
  std::unordered_map<uint64_t, Held> held_;  // by epoch and tag
  RetryBacklog backlog_;
  int64_t failed_in_row_ = 0;
  bool received_ = false;  // only the first message after crashes can be their cause
  bool opening_ = false;
  bool stopped_ = false;
  bool warned_ = false;
  bool tried_ = false;  // to connect
  ConsumerLink link_;
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(EndpointOptions options, BuildContext& context) {
  return std::make_unique<RabbitConsumer>(std::move(options), context);
}

}  // namespace drom::rabbitmq
