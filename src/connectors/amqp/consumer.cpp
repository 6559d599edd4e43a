#include <set>
#include <span>

#include "broker/source.hpp"
#include "connectors/amqp/mapping.hpp"
#include "connectors/amqp/source.hpp"
#include "machines/crash_verdict.hpp"
#include "model/attachment.hpp"
#include "spi/unreadable.hpp"

namespace drom::jms {
namespace {

using amqp::State;

constexpr int64_t kDeliveriesMax = 10;
constexpr int kDelayGrowthMax = 32;
// Credit counts messages, so it is scaled by their recent size.
constexpr size_t kPrefetchBytes = size_t{16} << 20;
constexpr size_t kFirstGuessBytes = size_t{1} << 20;
constexpr size_t kUnsettledBytesMax = size_t{256} << 20;

RetryRules retry_rules(const EndpointOptions& options) {
  const milliseconds delay = options.source.redelivery_delay;
  return {.backoff = {delay, 2, delay * kDelayGrowthMax, 0},
          .repeats_thrown = true,  // Camel routes throw an exception to get a message again
          .repeats_permanent = options.transacted};
}

// The header and the annotations of a message change between its deliveries.
int64_t fingerprint_of(std::string_view bytes) {
  const Result<amqp::WireMessage> wire = amqp::decode_message(bytes);
  if (!wire) return 0;
  std::string text = id_text(wire->message_id);
  for (const amqp::Data& section : wire->body) amqp::encode(section, text);
  return message_number(text);
}

// As in Qpid JMS, a time to live alone gives a JMSExpiration. IBM MQ's largest means none.
void derive_expiry(amqp::WireMessage& wire, WallTime arrived) {
  if (wire.expiry_time > 0 || wire.ttl_ms == 0 || wire.ttl_ms == UINT32_MAX) return;
  wire.expiry_time =
      std::chrono::floor<milliseconds>(arrived.time_since_epoch()).count() + wire.ttl_ms;
}

// An unsettled message, kept where the route cannot change it. Its key is its group.
struct Held final : broker::Delivery {
  amqp::Delivery arrived;
  std::optional<Result<amqp::WireMessage>> decoded;  // until its first run
  bool returns = false;                              // goes back to the broker when it is due
  WallTime expires = WallTime::max();
  std::optional<Destination> reply_to;
  amqp::Data correlation_id;
  std::optional<Result<Outgoing>> reply;  // its link is set when it is sent
  std::shared_ptr<Transaction> transaction;
};

// What lasts from one link to the next.
struct Reader {
  EndpointOptions options;
  Shard shard;
  std::shared_ptr<Client> client;
  std::shared_ptr<broker::SourceState> state;
  std::shared_ptr<const std::string> identity =
      std::make_shared<const std::string>(options.broker.identity());
  size_t recent_bytes = kFirstGuessBytes;
  // A crash counts against all that is prefetched, and those messages come first at the next start.
  // So a process takes one at a time until it meets a message that is not suspect.
  bool cautious = true;
  bool received = false;
  bool joined = false;
  bool tried = false;
  bool warned = false;
  bool warned_of_expiry = false;
};

class LinkSubscription final : public broker::Subscription {
 public:
  explicit LinkSubscription(std::shared_ptr<Reader> reader) : r_(std::move(reader)) {}

  async<Result<void>> open() override {
    if (!std::exchange(r_->joined, true)) client_.join();
    opening_ = true;
    Result<void> opened = co_await subscribe();
    opening_ = false;
    const bool first = !std::exchange(r_->tried, true);
    if (!opened && first &&
        (options_.must_connect || (session_ && !check_features(options_, peer()))))
      opened.error().kind = ErrorKind::config;
    co_return opened;
  }

  async<Result<broker::Deliveries>> fetch(size_t /*max*/) override {
    broker::Deliveries out;
    while (!interrupted_) {
      if (const Error* const failure = link_->failure())
        co_return Error(ErrorKind::not_connected, failure->what, failure->hint);
      while (std::optional<amqp::Delivery> arrived = link_->take()) {
        if (arrived->oversize)
          refuse_oversize(arrived->id);
        else
          out.push_back(hold(std::move(*arrived)));
      }
      if (!out.empty()) break;
      pace();
      co_await alarm_->wait(milliseconds::max());
    }
    co_return out;
  }

  // Credit follows settlements, so `prefetch` bounds what this process holds.
  void pace() override {
    const broker::Demand now = demand();
    if (!now.open || now.bytes > kUnsettledBytesMax) return;
    if (r_->cautious) return link_->flow(!suspect_ && link_->credit() == 0 ? 1 : 0);
    const size_t prefetch = options_.broker.prefetch + now.beside_prefetch;
    const size_t begun = now.unsettled - now.fresh + oversize_;
    const size_t room =
        std::min(prefetch - std::min(prefetch, begun), kPrefetchBytes / r_->recent_bytes + 1);
    const size_t ahead = link_->credit() + now.fresh;
    if (ahead <= room / 2) link_->flow(room - ahead);
  }

  bool admit(broker::Delivery& delivery) override {
    auto& held = static_cast<Held&>(delivery);
    if (held.returns) {
      finish(held, {.kind = State::Kind::modified, .failed = true});
    } else if (has_expired(held)) {
      ++client_.counts().expired;
      if (!std::exchange(r_->warned_of_expiry, true))
        warn(
            "a message has expired before it started; drom_amqp_expired_total counts such messages");
      finish(held, outcome_of_expired(peer()));
    } else {
      return !link_->failure();
    }
    return false;
  }
  bool wants(broker::Delivery& delivery, bool can) override {
    return can && !link_->failure() && !has_expired(static_cast<Held&>(delivery));
  }

  void fill(Exchange& exchange, const broker::DeliveryPtr& delivery) const override {
    auto& held = static_cast<Held&>(*delivery);
    Result<amqp::WireMessage> wire =
        held.decoded ? std::move(*held.decoded) : amqp::decode_message(held.arrived.bytes);
    held.decoded.reset();
    if (wire) wire->delivery_count += static_cast<uint32_t>(held.failures);
    if (wire) derive_expiry(*wire, held.arrived.arrived);
    Result<Message> message =
        wire ? from_wire(*wire, options_.destination.name, options_.mapping) : wire.error();
    exchange.sequence = held.key;
    if (!held.key.empty())
      attach_lasting(exchange, typeid(KeyIsGroup), std::make_shared<KeyIsGroup>());
    if (options_.transacted) {
      held.transaction = std::make_shared<Transaction>(Transaction{r_->identity, session_, {}});
      attach(exchange, held.transaction);
    }
    const bool first = !std::exchange(r_->received, true);
    if (!message) {
      exchange.message.body = Bytes(held.arrived.bytes);
      return fail_unreadable(exchange, message.error());
    }
    exchange.message = std::move(*message);
    if (first && ends_processes(held))
      return fail_unreadable(exchange, set_aside_error(held.earlier_attempts));
    note_reply(*wire, held);
    if (held.reply_to && !wire->reply_to.empty()) exchange.pattern = ExchangePattern::in_out;
  }

  void left(broker::Delivery& delivery, Receipt* receipt) override {
    auto& held = static_cast<Held&>(delivery);
    if (suspect_ == &held) suspect_ = nullptr;
    if (!receipt) return;
    if (held.transaction) held.transaction->session.reset();
    if (receipt->outcome == Outcome::done && held.transaction &&
        receipt->exchange.properties.find("CamelRollbackOnly")) {
      Error asked(ErrorKind::transient, "the route has asked for a rollback");
      asked.blame = Blame::message;
      receipt->exchange.fail(std::move(asked));
      receipt->outcome = Outcome::failed;
    }
    if (receipt->outcome != Outcome::done) return note_undone(held);
    if (held.reply_to) held.reply = encode_reply(held, receipt->exchange);
  }

  bool settles(broker::Delivery& delivery, const Error& error, const Verdict& verdict) override {
    auto& held = static_cast<Held&>(delivery);
    if (link_->failure()) return false;  // the broker delivers it again
    const bool rejects = deliveries_max() > 0;
    if (verdict.give_up && rejects) {
      const int64_t count = held.earlier_attempts + held.deliveries - (verdict.counts ? 0 : 1);
      warn("a message is rejected at delivery " + std::to_string(count) + ": " + error.what);
      finish(held, rejection(error.kind));
      return true;
    }
    if (verdict.give_up && !std::exchange(r_->warned, true))
      warn(
          std::string(
              "a message that cannot succeed is tried again and again; give the route a dead letter channel") +
          (peer().rejected ? ", or set maximumDeliveries if the queue has dead letters" : ""));
    ++client_.counts().retried;
    held.returns = verdict.counts && rejects && held.key.empty() && peer().modified;
    return false;
  }

  async<Result<void>> acknowledge(const broker::Deliveries& done) override {
    std::vector<Held*> open;  // these have something to send or to commit
    for (const broker::DeliveryPtr& delivery : done) {
      auto& held = static_cast<Held&>(*delivery);
      if (held.reply) co_await address_reply(held);
      if (held.refusal) continue;
      if (held.reply || held.transaction)
        open.push_back(&held);
      else
        finish(held, State());
    }
    if (options_.transacted)
      co_await commit_all(open);
    else if (!open.empty())
      co_await send_replies(open);
    co_return Result<void>();
  }

  async<Result<void>> measure() override {
    const Result<void> drained = co_await amqp::await_drain(link_, r_->shard.clock);
    if (link_) pace();
    co_return drained;
  }

  void interrupt() override {
    interrupted_ = true;
    if (opening_) client_.interrupt();
    alarm_->ring();
  }
  async<> disconnect() override {
    close();
    if (std::exchange(r_->joined, false)) co_await client_.leave();
  }
  // The detach returns the unsettled messages in their order.
  void close() override {
    if (link_) --session_->listeners;
    link_.reset();
    session_.reset();
  }

 private:
  const PeerTraits& peer() const { return session_->peer(); }
  void warn(const std::string& text) const {
    r_->shard.log.warn("amqp", options_.uri + ": " + text);
  }

  async<Result<void>> subscribe() {
    const Result<std::shared_ptr<Session>> connected = co_await client_.session();
    if (!connected) co_return connected.error();
    session_ = *connected;
    const std::function<void()> wake = [alarm = alarm_] { alarm->ring(); };
    const Result<LinkPtr> link = co_await attach_source(r_->shard, session_, options_, wake);
    if (!link) session_->failed(link.error());
    if (!link) co_return link.error();
    link_ = *link;
    session_->worked();
    ++session_->listeners;
    r_->state->rules->attempts_max = deliveries_max();
    co_return Result<void>();
  }

  broker::DeliveryPtr hold(amqp::Delivery arrived) {
    auto held = std::make_shared<Held>();
    held->bytes = arrived.bytes.size();
    r_->recent_bytes = std::max(held->bytes, r_->recent_bytes - r_->recent_bytes / 8);
    held->arrived = std::move(arrived);
    if (const auto& wire = held->decoded.emplace(amqp::decode_message(held->arrived.bytes))) {
      held->key = wire->group_id;
      held->earlier_attempts = wire->delivery_count;
      held->redelivered = wire->delivery_count > 0;
      if (options_.broker.local_expiry)
        held->expires = expiry_of(*wire, held->arrived.arrived, peer());
    }
    r_->cautious = r_->cautious && judge_crashes(held->earlier_attempts) != AfterCrashes::run;
    if (r_->cautious) suspect_ = held.get();
    return held;
  }

  bool ends_processes(const Held& held) const {
    const int64_t limit = options_.source.deliveries_max.value_or(kDeliveriesToSetAside);
    return !r_->state->restarts_were_clean && limit > 0 &&
           held.earlier_attempts >= std::max(limit, kCrashesToSetAside);
  }

  bool has_expired(const Held& held) const {
    return held.expires != WallTime::max() && held.expires <= client_.in_real_time().clock.wall();
  }

  void note_reply(const amqp::WireMessage& request, Held& held) const {
    const ReplyOptions& reply = options_.reply;
    held.reply.reset();
    if (!reply.disabled) held.reply_to = reply.to ? reply.to : reply_to_of(request);
    if (!held.reply_to) return;
    const bool same = held.reply_to->name == options_.destination.name ||
                      held.reply_to->name == address_of(options_.destination, peer());
    if (same && !reply.to_same_destination) held.reply_to.reset();
    const bool by_id = reply.by_message_id || request.correlation_id.is_null();
    held.correlation_id = by_id ? request.message_id : request.correlation_id;
    if (!peer().typed_ids && held.correlation_id.type != amqp::Type::binary)
      held.correlation_id = amqp::Data::string(id_text(held.correlation_id));
  }

  void finish(const Held& held, const State& state) {
    if (link_) link_->settle(held.arrived.id, state);
    if (suspect_ == &held) suspect_ = nullptr;
    if (!undone_.empty()) undone_.erase({held.key, held.arrived.id});
  }

  // The message runs again.
  void note_undone(Held& held) {
    if (held.failures == 0) held.fingerprint = fingerprint_of(held.arrived.bytes);
    if (held.transaction && !held.key.empty()) undone_.emplace(held.key, held.arrived.id);
  }
  void refuse(Held& held, Error error) {
    held.refusal = std::move(error);
    note_undone(held);
  }
  bool overtakes(const Held& held) const {
    const auto first = undone_.lower_bound({held.key, 0});
    return first != undone_.end() && first->first == held.key && first->second < held.arrived.id;
  }

  // 0: no message is rejected.
  int64_t deliveries_max() const {
    if (!peer().rejected) return 0;
    return options_.source.deliveries_max.value_or(peer().keeps_rejected ? kDeliveriesMax : 0);
  }

  // The error's text stays here, because it can quote secrets.
  State rejection(ErrorKind kind) {
    ++client_.counts().rejected;
    const std::string why = "failed with an error of kind " + std::string(to_string(kind));
    return {.kind = State::Kind::rejected, .condition = {"drom:failed", why, {}}};
  }

  // Only the broker has its content, so the route's error handler could not keep it.
  void refuse_oversize(uint64_t id) {
    const bool rejects = deliveries_max() > 0;
    warn("a message of more than " + std::to_string(options_.message_bytes_max) + " bytes " +
         (rejects ? "is rejected" : "stays unsettled") + " (raise maxMessageSize)");
    if (!rejects) ++oversize_;
    if (rejects) link_->settle(id, rejection(ErrorKind::data));
  }

  Result<Outgoing> encode_reply(const Held& request, const Exchange& ended) const {
    MappingOptions mapping = options_.mapping;
    mapping.persistent = options_.reply.persistent;
    Result<amqp::WireMessage> wire =
        to_wire(ended, *request.reply_to, mapping, peer(), client_.in_real_time());
    if (!wire) return wire.error();
    wire->correlation_id = request.correlation_id;
    return Outgoing{nullptr, amqp::encode(*wire)};
  }

  async<> address_reply(Held& held) {
    const std::shared_ptr<Session> session = session_;
    if (!session || link_->failure()) co_return held.reply.reset();
    if (!*held.reply) co_return drop_reply(held, Error(held.reply->error()));
    const Result<LinkPtr> link =
        co_await session->sender(*held.reply_to, options_.broker.send_timeout);
    if (!link) co_return drop_reply(held, link.error());
    (*held.reply)->link = *link;
  }

  // The request is done all the same if the requester has gone, or has named an address that the
  // broker refuses.
  void drop_reply(Held& held, const Error& error) {
    warn("a reply cannot be sent: " + error.message());
    if (!error.refused() || options_.reply.to) refuse(held, error);
    held.reply.reset();
  }

  async<> send_replies(const std::vector<Held*>& requests) {
    std::vector<amqp::Ticket> tickets;
    tickets.reserve(requests.size());
    for (Held* const held : requests)
      tickets.push_back((*held->reply)->link->send(std::move((*held->reply)->bytes)));
    milliseconds patience = options_.broker.send_timeout;
    for (size_t i = 0; i < requests.size(); ++i) {
      Held& held = *requests[i];
      const Result<void> done = co_await accepted((*held.reply)->link, tickets[i], patience);
      if (!done) drop_reply(held, done.error());
      if (!held.refusal) finish(held, State());
    }
  }

  async<Result<void>> commit(std::span<Held* const> all) {
    if (!link_ || link_->failure())
      co_return Error(ErrorKind::cancelled, "the link ended before the commit");
    Session::Work work;
    work.source = link_;
    for (const Held* const held : all) {
      const std::vector<Outgoing>& sends = held->transaction->sends;
      work.sends.insert(work.sends.end(), sends.begin(), sends.end());
      if (held->reply) work.sends.push_back(**held->reply);
      work.taken.push_back(held->arrived.id);
    }
    const std::shared_ptr<Session> session = session_;
    Result<void> done = co_await session->commit(std::move(work), options_.broker.send_timeout);
    if (done)
      for (const Held* const held : all) finish(*held, State());
    co_return done;
  }

  // Messages that end together share a commit. If that fails, each gets its own.
  async<> commit_all(const std::vector<Held*>& all) {
    if (all.size() > 1 && std::ranges::none_of(all, [&](Held* one) { return overtakes(*one); })) {
      const Result<void> together = co_await commit(all);
      if (together) co_return;
    }
    bool timed_out = false;
    for (Held* const& held : all) {
      if (timed_out || overtakes(*held)) {
        refuse(*held, Error(ErrorKind::cancelled, "an earlier message is not committed"));
        continue;
      }
      const std::span<Held* const> one(&held, 1);
      const Result<void> alone = co_await commit(one);
      if (alone) continue;
      warn("a commit has failed, so its message runs again: " + alone.error().message());
      timed_out = alone.error().kind == ErrorKind::timeout;
      refuse(*held, alone.error());
    }
  }

  std::shared_ptr<Reader> r_;
  const EndpointOptions& options_ = r_->options;
  Client& client_ = *r_->client;
  std::shared_ptr<Alarm> alarm_ = r_->shard.clock.make_alarm();
  std::shared_ptr<Session> session_;
  LinkPtr link_;
  std::set<std::pair<std::string, uint64_t>>
      undone_;                     // by group: to be committed before later ones
  const Held* suspect_ = nullptr;  // from its arrival until it has left the route
  size_t oversize_ = 0;            // messages that stay unsettled
  bool opening_ = false;
  bool interrupted_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(const EndpointOptions& options, BuildContext& context) {
  broker::SourceParts parts;
  parts.system = "amqp";
  parts.uri = options.uri;
  parts.features.own_flow = true;
  parts.state->rules = retry_rules(options);
  parts.state->interrupt_time = options.broker.send_timeout;  // of a last reply or commit
  parts.options = {.concurrent = options.source.concurrent,
                   .prefetch = options.broker.prefetch,
                   .prefetch_option = "prefetch"};
  const auto reader = std::make_shared<Reader>(Reader{
      options, context.shard(), Client::of(options, amqp::Role::receiver, context), parts.state});
  parts.subscribe = [reader] { return std::make_unique<LinkSubscription>(reader); };
  return broker::make_source(std::move(parts), context);
}

}  // namespace drom::jms
