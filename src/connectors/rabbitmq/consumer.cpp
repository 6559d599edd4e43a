#include <map>
#include <unordered_map>

#include "connectors/rabbitmq/consumer_link.hpp"
#include "connectors/rabbitmq/ends.hpp"

namespace drom::rabbitmq {
namespace {

constexpr size_t kPollMax = 64;
// The bits above the tag identify the connection, because tags restart at 1 on each.
constexpr int kEpochShift = 48;
constexpr uint64_t kTagMask = (uint64_t{1} << kEpochShift) - 1;

bool cannot_succeed(ErrorKind kind) {
  return kind == ErrorKind::data || kind == ErrorKind::rejected || kind == ErrorKind::config ||
         kind == ErrorKind::bug;
}

class RabbitConsumer final : public Consumer {
 public:
  RabbitConsumer(EndpointOptions options, BuildContext& context)
      : options_(options.consumer),
        uri_(options.uri),
        env_(context.env()),
        clock_(context.clock()),
        log_(context.log()),
        alarm_(clock_.make_alarm()),
        link_(context, std::move(options), [this] { alarm_->ring(); }) {}

  ConsumerTraits traits() const override {
    ConsumerTraits traits;
    traits.in_flight_max = options_.concurrent;
    traits.window = traits.unsettled_max = options_.prefetch;
    traits.poll_max = std::max(std::min<size_t>(kPollMax, options_.prefetch), options_.concurrent);
    return traits;
  }

  async<Result<void>> open() override {
    stopped_ = false;
    held_.clear();
    notes_.clear();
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
      put_back_due();
      Result<std::vector<Delivery>> taken = link_.take(max);
      if (!taken) co_return taken.error();
      if (!taken->empty()) {
        Batch batch = to_batch(std::move(*taken));
        co_return batch;
      }
      const milliseconds limit = until_next();
      co_await alarm_->wait(limit);
    }
    co_return Batch();
  }

  bool wants(const Exchange&) const override { return !link_.over(); }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    std::vector<Settlement> now;
    for (const Receipt& receipt : receipts) {
      const uint64_t delivery = receipt.exchange.delivery;
      // A tag of an earlier connection: the broker has already requeued its message.
      if (delivery >> kEpochShift != epoch_) continue;
      const uint64_t tag = delivery & kTagMask;
      const auto noted = notes_.extract(tag);
      const Note note = noted ? std::move(noted.mapped()) : Note();
      switch (receipt.outcome) {
        case Outcome::done:
          failed_in_row_ = 0;
          now.push_back({tag, Verdict::ack, reply_to(note, receipt)});
          break;
        case Outcome::released:
          // Closing the connection requeues it. An earlier requeue would deliver it here again and
          // increase its delivery count.
          if (!stopped_ && !link_.over()) now.push_back({tag, Verdict::requeue, {}});
          break;
        case Outcome::failed: settle_failed(tag, note, receipt.exchange, now); break;
      }
    }
    link_.settle(std::move(now));
    co_return Result<void>();
  }

  void stop() override {
    stopped_ = true;
    if (opening_) link_.give_up();
    alarm_->ring();
  }

  async<> close() override { return link_.close(); }

 private:
  // Delivery data kept where the route cannot change it.
  struct Note {
    std::string reply_to;  // "": no reply is wanted
    std::string correlation_id;
    int64_t deliveries = 0;  // earlier ones; only quorum queues count them
  };

  void warn_of_limit() {
    if (!options_.may_drop) return;
    log_.warn("rabbitmq", uri_ + ": a quorum queue drops what was delivered too often (RabbitMQ " +
                              "from 4.0 on: 20 times, restarts included); give it " +
                              "deadLetterExchange and deadLetterQueue, or " +
                              "arg.queue.x-delivery-limit=-1");
  }

  Batch to_batch(std::vector<Delivery> deliveries) {
    Batch batch;
    batch.reserve(deliveries.size());
    for (Delivery& delivery : deliveries) {
      Exchange exchange(std::move(delivery.message));
      exchange.delivery = epoch_ << kEpochShift | delivery.tag;
      if (!delivery.reply_to.empty()) exchange.pattern = ExchangePattern::in_out;
      const Value* const count = exchange.message.headers.find("rabbitmq.deliveryCount");
      const int64_t earlier = count ? count->to_int().value_or(0) : 0;
      if (!delivery.reply_to.empty() || earlier > 0)
        notes_[delivery.tag] = {std::move(delivery.reply_to), std::move(delivery.correlation_id),
                                earlier};
      batch.push_back(std::move(exchange));
    }
    return batch;
  }

  // Builds the reply from the route's final message, if one was requested.
  std::optional<Outgoing> reply_to(const Note& note, const Receipt& receipt) {
    if (note.reply_to.empty()) return std::nullopt;
    ProducerOptions options;
    options.persistent = false;
    const EvalScope scope{env_, {}, {}};
    Result<Outgoing> reply = to_wire(receipt.exchange, options, scope, clock_.wall());
    if (!reply) {
      log_.warn("rabbitmq", uri_ + ": a reply cannot be sent: " + reply.error().message());
      return std::nullopt;
    }
    reply->routing_key = note.reply_to;
    if (!note.correlation_id.empty()) reply->correlation_id = note.correlation_id;
    return std::move(*reply);
  }

  void settle_failed(uint64_t tag, const Note& note, const Exchange& exchange,
                     std::vector<Settlement>& now) {
    const bool hopeless = exchange.error && cannot_succeed(exchange.error->kind);
    const bool reject =
        options_.rejects == Rejects::always ||
        (options_.rejects == Rejects::by_kind && hopeless && options_.has_dead_letters);
    if (reject) {
      now.push_back({tag, Verdict::reject, {}});
      return;
    }
    if (hopeless && !warned_) {
      warned_ = true;
      log_.warn("rabbitmq",
                uri_ + ": a message that cannot succeed is put back and comes again; give " +
                    "deadLetterExchange, or the route a dead letter channel, or " +
                    "rejectAndDontRequeue=true where the queue has dead letters of its own");
    }
    const milliseconds time = hold_time(options_, note.deliveries, failed_in_row_++);
    held_.emplace(clock_.steady() + time, tag);
    alarm_->ring();
  }

  void put_back_due() {
    std::vector<Settlement> due;
    const SteadyTime now = clock_.steady();
    while (!held_.empty() && held_.begin()->first <= now) {
      due.push_back({held_.begin()->second, Verdict::requeue, {}});
      held_.erase(held_.begin());
    }
    link_.settle(std::move(due));
  }

  milliseconds until_next() const {
    if (held_.empty()) return milliseconds::max();
    const auto left = std::chrono::ceil<milliseconds>(held_.begin()->first - clock_.steady());
    return std::max(left, milliseconds(1));
  }

  ConsumerOptions options_;
  std::string uri_;
  const EvalEnv& env_;
  Clock& clock_;
  Log& log_;
  std::unique_ptr<Alarm> alarm_;
  uint64_t epoch_ = 0;
  std::multimap<SteadyTime, uint64_t> held_;  // tags of failed messages before they are requeued
  std::unordered_map<uint64_t, Note> notes_;  // by tag
  int64_t failed_in_row_ = 0;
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
