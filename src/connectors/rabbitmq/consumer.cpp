#include "broker/source.hpp"
#include "connectors/rabbitmq/consumer_link.hpp"
#include "connectors/rabbitmq/ends.hpp"
#include "machines/crash_verdict.hpp"
#include "model/record_headers.hpp"
#include "spi/unreadable.hpp"

namespace drom::rabbitmq {
namespace {

// While nothing succeeds, the delay doubles up to this many times.
constexpr int64_t kRoundsMax = 4;
constexpr const char* kRedelivered = "rabbitmq.redelivered";
constexpr const char* kDeliveryCount = "rabbitmq.deliveryCount";

// An unsettled message, kept where the route cannot change it.
struct Unacked final : broker::Delivery {
  bool is_redelivered() const {
    const Value* const flag = wire.message.headers.find(kRedelivered);
    return flag && *flag == Value(true);
  }
  // Only quorum queues count. On a first delivery the header is the sender's.
  int64_t earlier_deliveries() const {
    const Value* const count = wire.message.headers.find(kDeliveryCount);
    return count && is_redelivered() ? count->to_int().value_or(0) : 0;
  }
  std::string_view message_id() const { return wire.message.headers.text("rabbitmq.messageId"); }

  rabbitmq::Delivery wire;
  SteadyTime since;
  bool returns = false;  // is requeued when it is due
  std::unique_ptr<Outgoing> reply;
};

// A classic queue counts no deliveries.
std::string crash_name(const broker::Delivery& delivery) {
  const auto& one = static_cast<const Unacked&>(delivery);
  if (!one.is_redelivered() || one.earlier_deliveries() > 0) return {};
  return "message '" + std::string(one.message_id()) + "' with the checksum " +
         std::to_string(static_cast<uint32_t>(message_number(one.wire.message.body.raw())));
}

bool gives_up(const ConsumerOptions& options) {
  return options.rejects == Rejects::always ||
         (options.rejects == Rejects::by_kind && options.has_dead_letters);
}

// What lasts from one connection to the next.
struct Queues {
  Queues(EndpointOptions endpoint, std::shared_ptr<broker::SourceState> kit, BuildContext& context)
      : options(endpoint.consumer),
        uri(endpoint.uri),
        shard(context.shard()),
        state(std::move(kit)),
        link(context, std::move(endpoint), [this] { arrived->ring(); }) {}

  ConsumerOptions options;
  std::string uri;
  Shard shard;
  std::shared_ptr<broker::SourceState> state;
  std::unique_ptr<Alarm> arrived = shard.clock.make_alarm();
  int64_t failed_in_row = 0;
  bool received = false;  // only the first message after crashes can be their cause
  bool warned = false;
  bool tried = false;  // to connect
  ConsumerLink link;
};

class QueueSubscription final : public broker::Subscription {
 public:
  explicit QueueSubscription(std::shared_ptr<Queues> queues) : q_(std::move(queues)) {}

  async<Result<void>> open() override {
    const bool first = !std::exchange(q_->tried, true);
    opening_ = true;
    Result<void> opened = co_await link_.open();
    opening_ = false;
    if (!opened && first && options_.must_connect) opened.error().kind = ErrorKind::config;
    co_return opened;
  }

  async<Result<broker::Deliveries>> fetch(size_t /*max*/) override {
    broker::Deliveries out;
    while (!interrupted_) {
      Result<std::vector<Delivery>> taken = link_.take();
      if (!taken) co_return taken.error();
      const SteadyTime now = q_->shard.clock.steady();
      for (Delivery& wire : *taken) {
        auto one = std::make_shared<Unacked>();
        one->wire = std::move(wire);
        one->bytes = one->wire.message.body.raw().size();
        one->key = one->wire.message.headers.text(kSourceGroupHeader);
        one->since = now;
        one->redelivered = one->is_redelivered();
        out.push_back(std::move(one));
      }
      if (!out.empty()) break;
      co_await q_->arrived->wait(milliseconds::max());
    }
    co_return out;
  }

  void pace() override { link_.widen(demand().beside_prefetch); }

  bool admit(broker::Delivery& delivery) override {
    const auto& one = static_cast<Unacked&>(delivery);
    if (one.returns) link_.settle({{one.wire.tag, Disposition::requeue, {}}});
    return !one.returns && !link_.over();
  }
  bool wants(broker::Delivery& /*delivery*/, bool can) override { return can && !link_.over(); }

  void fill(Exchange& exchange, const broker::DeliveryPtr& delivery) const override {
    const auto& one = static_cast<Unacked&>(*delivery);
    exchange.message = one.wire.message;
    if (!exchange.key.empty())
      exchange.message.headers.erase(kSourceGroupHeader);  // the kit sets it
    if (!one.wire.reply_to.empty()) exchange.pattern = ExchangePattern::in_out;
    if (one.failures > 0) {
      Headers& headers = exchange.message.headers;
      headers.set(kRedelivered, Value(true));
      if (options_.counts_deliveries || headers.find(kDeliveryCount))
        headers.set(kDeliveryCount, Value(one.earlier_deliveries() + one.failures));
    }
    if (std::exchange(q_->received, true) || q_->state->restarts_were_clean) return;
    if (options_.rejects != Rejects::never && one.earlier_deliveries() >= kDeliveriesToSetAside)
      fail_unreadable(exchange, set_aside_error(one.earlier_deliveries()));
  }

  void left(broker::Delivery& delivery, Receipt* receipt) override {
    auto& one = static_cast<Unacked&>(delivery);
    if (receipt && receipt->outcome == Outcome::done) {
      q_->failed_in_row = 0;
      if (!one.wire.reply_to.empty()) one.reply = reply_to(one.wire, receipt->exchange);
    } else if (receipt && receipt->outcome == Outcome::failed) {
      // A classic queue counts nothing, so the delay grows with each window of failures in a row.
      const int64_t rounds =
          limited() ? 0 : std::min(q_->failed_in_row / options_.prefetch, kRoundsMax);
      one.earlier_attempts = std::max(one.earlier_deliveries(), rounds);
      one.fingerprint =
          message_number(one.message_id()) ^ message_number(one.wire.message.body.raw());
    }
  }

  bool settles(broker::Delivery& delivery, const Error& error, const Verdict& verdict) override {
    auto& one = static_cast<Unacked&>(delivery);
    if (verdict.give_up && gives_up(options_)) {
      warn("a message is rejected: " + error.what);
      link_.settle({{one.wire.tag, Disposition::reject, {}}});
      return true;
    }
    if (verdict.give_up && !std::exchange(q_->warned, true))
      warn(
          "a message that cannot succeed is put back and comes again; give deadLetterExchange, or "
          "the route a dead letter channel, or rejectAndDontRequeue=true where the queue has dead "
          "letters of its own");
    if (verdict.counts) ++q_->failed_in_row;
    // One message that waits too long would make the broker close the channel of all.
    const bool overdue = q_->shard.clock.steady() - one.since >= options_.consumer_timeout / 6 * 5;
    // The later messages of its key would pass one that goes back.
    one.returns =
        (verdict.counts && !limited() && one.key.empty()) || (overdue && !demand().probing);
    return false;
  }

  async<Result<void>> acknowledge(const broker::Deliveries& done) override {
    std::vector<Settlement> acks;
    acks.reserve(done.size());
    for (const broker::DeliveryPtr& delivery : done) {
      const auto& one = static_cast<Unacked&>(*delivery);
      acks.push_back({one.wire.tag, Disposition::ack, {}});
      if (one.reply) acks.back().reply = std::move(*one.reply);
    }
    link_.settle(std::move(acks));
    co_return Result<void>();
  }

  async<Result<void>> measure() override {
    Clock& clock = q_->shard.clock;
    const SteadyTime end = clock.steady() + std::chrono::seconds(10);
    link_.ask_count();
    while (!interrupted_ && unsettled().empty() && clock.steady() < end) {
      if (const std::optional<int64_t> ready = link_.ready_count()) {
        q_->state->lag = ready;
        co_return Result<void>();
      }
      co_await clock.sleep(milliseconds(5));
    }
    co_return Error(ErrorKind::transient, "the broker has not counted its messages");
  }

  void interrupt() override {
    if (std::exchange(interrupted_, true)) return;
    if (opening_) link_.give_up();
    q_->arrived->ring();
  }
  // Closing the connection requeues what is left.
  async<> disconnect() override {
    co_await link_.close();
    closed_ = true;
  }
  void close() override {
    if (!std::exchange(closed_, true)) link_.abort();
  }

 private:
  bool limited() const { return options_.rejects == Rejects::always; }
  void warn(const std::string& text) const {
    q_->shard.log.warn("rabbitmq", q_->uri + ": " + text);
  }

  // Builds the reply from the route's final message. Null if that fails.
  std::unique_ptr<Outgoing> reply_to(const Delivery& request, const Exchange& ended) const {
    ProducerOptions options;
    options.persistent = false;
    const EvalScope scope{q_->shard.env, {}, {}};
    Result<Outgoing> reply = to_wire(ended, options, scope, q_->shard.clock.wall());
    if (!reply) {
      warn("a reply cannot be sent: " + reply.error().message());
      return nullptr;
    }
    reply->routing_key = request.reply_to;
    if (!request.correlation_id.empty()) reply->correlation_id = request.correlation_id;
    return std::make_unique<Outgoing>(std::move(*reply));
  }

  std::shared_ptr<Queues> q_;
  const ConsumerOptions& options_ = q_->options;
  ConsumerLink& link_ = q_->link;
  bool opening_ = false;
  bool interrupted_ = false;
  bool closed_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(EndpointOptions options, BuildContext& context) {
  const ConsumerOptions& own = options.consumer;
  broker::SourceParts parts;
  parts.system = "rabbitmq";
  parts.uri = options.uri;
  parts.features = {.own_flow = true};
  parts.state->rules = retry_rules(own);
  parts.options = {.concurrent = own.concurrent, .prefetch = own.prefetch};
  parts.crash_name = crash_name;
  parts.gives_up = gives_up(own);
  parts.subscribe = [queues = std::make_shared<Queues>(std::move(options), parts.state, context)] {
    return std::make_unique<QueueSubscription>(queues);
  };
  return broker::make_source(std::move(parts), context);
}

}  // namespace drom::rabbitmq
