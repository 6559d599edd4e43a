#include <boost/asio/io_context.hpp>
#include <span>
#include <unordered_map>

#include "connectors/amqp/mapping.hpp"
#include "connectors/amqp/source.hpp"
#include "machines/crash_verdict.hpp"
#include "machines/retry_backlog.hpp"
#include "model/attachment.hpp"
#include "rt/outside.hpp"
#include "spi/capabilities.hpp"
#include "spi/redelivering.hpp"
#include "spi/source_group.hpp"
#include "spi/unreadable.hpp"

namespace drom::jms {
namespace {

using amqp::State;

constexpr size_t kPollMax = 64;
constexpr int64_t kDeliveriesMax = 10;
constexpr int kDelayGrowthMax = 32;
// Credit counts messages, so it is scaled by their recent size.
constexpr size_t kPrefetchBytes = size_t{16} << 20;
constexpr size_t kFirstGuessBytes = size_t{1} << 20;
constexpr size_t kUnsettledBytesMax = size_t{256} << 20;

RetryRules rules_of(const EndpointOptions& options) {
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

class AmqpConsumer final : public Consumer, public HoldAware, public Redelivering {
 public:
  AmqpConsumer(const EndpointOptions& options, BuildContext& context)
      : options_(options),
        identity_(std::make_shared<const std::string>(options.broker.identity())),
        shard_(context.shard()),
        alarm_(shard_.clock.make_alarm()),
        client_(Client::of(options, amqp::Role::receiver, context)),
        backlog_(rules_of(options)) {}

  ConsumerTraits traits() const override {
    const size_t prefetch = options_.broker.prefetch;
    return {.in_flight_max = options_.source.concurrent,
            .keyed = true,
            .poll_max = std::min(kPollMax, prefetch),
            .window = prefetch,
            .unsettled_max = prefetch,
            .overtakes = true};
  }
  void restarts_were_clean() override { restarts_were_clean_ = true; }

  async<Result<void>> open() override {
    stopped_ = false;
    if (!std::exchange(joined_, true)) client_->join();
    Result<void> opened = co_await subscribe();
    const bool first = !std::exchange(tried_, true);
    if (!opened && first &&
        (options_.must_connect || (session_ && !check_features(options_, peer()))))
      opened.error().kind = ErrorKind::config;
    co_return opened;
  }

  async<Result<Batch>> poll(size_t max) override {
    const Counted listening(Outside::of(shard_.io).news);
    while (!stopped_) {
      if (const Error* const failure = link_->failure())
        co_return Error(ErrorKind::not_connected, failure->what, failure->hint);
      milliseconds limit = milliseconds::max();
      // While settle() waits, the engine keeps further receipts back, so a failure can be unknown.
      if (settling_ == 0) {
        const SteadyTime now = shard_.clock.steady();
        Batch batch = take(max, now);
        if (!batch.empty()) co_return batch;
        limit = backlog_.until_due(now);
      }
      co_await alarm_->wait(limit);
    }
    co_return Batch();
  }

  bool wants(const Exchange& exchange) const override {
    return link_ && !link_->failure() && !has_expired(exchange.delivery) &&
           !backlog_.blocks(exchange.sequence, shard_.clock.steady());
  }

  void held(const Exchange& exchange) override {
    leave_route(exchange.delivery);
    alarm_->ring();
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    const Counted busy(settling_);
    std::vector<uint64_t> done;  // these have something to send or to commit
    for (const Receipt& receipt : receipts) {
      const uint64_t id = receipt.exchange.delivery;
      const bool expired = receipt.outcome == Outcome::released && has_expired(id);
      leave_route(id);
      Held* const held = find(id);
      if (!held) continue;
      if (held->transaction) held->transaction->session.reset();
      if (expired) {
        expire(id);
      } else if (receipt.outcome == Outcome::released) {
        release(id);
      } else if (receipt.outcome == Outcome::failed) {
        fail(id, receipt.exchange.error ? *receipt.exchange.error : Error());
      } else if (held->transaction && receipt.exchange.properties.find("CamelRollbackOnly")) {
        Error asked(ErrorKind::transient, "the route has asked for a rollback");
        asked.blame = Blame::message;
        fail(id, asked);
      } else if (held->reply_to) {
        const Result<void> ready = co_await prepare_reply(receipt.exchange);
        if (ready || excuse(id, ready.error())) done.push_back(id);
      } else if (held->transaction) {
        done.push_back(id);
      } else {
        finish(id, State());
      }
    }
    Result<void> result;
    if (options_.transacted) {
      const Result<void> committed = co_await commit_all(done);
      result = committed;
    } else if (!done.empty()) {
      co_await send_replies(done);
    }
    give_credit();
    alarm_->ring();
    co_return result;
  }

  void stop() override {
    stopped_ = true;
    if (joined_ && !link_) client_->interrupt();
    alarm_->ring();
  }

  // The detach returns the unsettled messages in their order.
  async<> close() override {
    held_.clear();
    held_bytes_ = 0;
    backlog_.clear();
    suspect_ = 0;
    if (link_) --session_->listeners;
    link_.reset();
    session_.reset();
    if (std::exchange(joined_, false)) co_await client_->leave();
  }

 private:
  // An unsettled message, kept where the route cannot change it.
  struct Held {
    amqp::Delivery delivery;
    std::string group;
    int64_t earlier = 0;                 // failed deliveries by the broker's count
    bool returns = false;                // goes back to the broker when it is due
    WallTime expires = WallTime::max();  // set until the message leaves the route
    std::optional<Destination> reply_to;
    amqp::Data correlation_id;
    std::optional<Outgoing> reply;
    std::shared_ptr<Transaction> transaction;
  };

  const PeerTraits& peer() const { return session_->peer(); }
  void warn(const std::string& text) const { shard_.log.warn("amqp", options_.uri + ": " + text); }

  // Null if the link of the message has ended: the broker delivers it again.
  Held* find(uint64_t id) {
    const auto found = held_.find(id);
    return found == held_.end() || link_->failure() ? nullptr : &found->second;
  }

  async<Result<void>> subscribe() {
    const Result<std::shared_ptr<Session>> connected = co_await client_->session();
    if (!connected) co_return connected.error();
    session_ = *connected;
    const std::function<void()> wake = [alarm = alarm_] { alarm->ring(); };
    const Result<LinkPtr> link = co_await attach_source(shard_, session_, options_, wake);
    if (!link) session_->failed(link.error());
    if (!link) co_return link.error();
    link_ = *link;
    session_->worked();
    ++session_->listeners;
    backlog_.rules().attempts_max = deliveries_max();
    co_return Result<void>();
  }

  // Credit follows settlements, so `prefetch` bounds what this process holds.
  void give_credit() {
    if (stopped_ || !link_ || held_bytes_ > kUnsettledBytesMax) return;
    if (backlog_.allowed(shard_.clock.steady()) == 0) return;
    if (cautious_) return link_->flow(suspect_ == 0 && link_->credit() == 0 ? 1 : 0);
    const size_t prefetch = options_.broker.prefetch + backlog_.beside_prefetch();
    const size_t room =
        std::min(prefetch - std::min(prefetch, held_.size()), kPrefetchBytes / recent_bytes_ + 1);
    if (link_->credit() <= room / 2) link_->flow(room - link_->credit());
  }

  Batch take(size_t max, SteadyTime now) {
    Batch batch;
    max = std::min(max, backlog_.allowed(now));
    while (batch.size() < max) {
      std::optional<uint64_t> id = backlog_.next(now);
      if (!id) {
        std::optional<amqp::Delivery> delivery = link_->take();
        if (!delivery && backlog_.rewind()) continue;
        if (!delivery) break;
        recent_bytes_ = std::max(delivery->bytes.size(), recent_bytes_ - recent_bytes_ / 8);
        held_bytes_ += delivery->bytes.size();
        id = ++last_id_;
        held_[*id].delivery = std::move(*delivery);
      }
      if (batch.empty()) batch.reserve(std::min(max, link_->credit() + 1));
      if (held_.at(*id).returns)
        finish(*id, {.kind = State::Kind::modified, .failed = true});
      else if (held_.at(*id).delivery.oversize)
        refuse_oversize(*id);
      else
        begin(*id, batch);
    }
    give_credit();
    return batch;
  }

  void begin(uint64_t id, Batch& batch) {
    Held& held = held_.at(id);
    Result<amqp::WireMessage> wire = amqp::decode_message(held.delivery.bytes);
    if (wire) {
      held.group = wire->group_id;
      held.earlier = wire->delivery_count;
      wire->delivery_count += static_cast<uint32_t>(backlog_.failures(id));
      if (options_.broker.local_expiry)
        held.expires = expiry_of(*wire, held.delivery.arrived, peer());
    }
    if (has_expired(id)) return expire(id);
    if (cautious_) cautious_ = judge_crashes(held.earlier) != AfterCrashes::run;
    if (!backlog_.start(id, held.group)) return;
    if (cautious_) suspect_ = id;
    Result<Message> message =
        wire ? from_wire(*wire, options_.destination.name, options_.mapping) : wire.error();
    Exchange& exchange = batch.emplace_back();
    exchange.delivery = id;
    exchange.key = exchange.sequence = held.group;
    if (!held.group.empty())
      attach_lasting(exchange, typeid(KeyIsGroup), std::make_shared<KeyIsGroup>());
    if (options_.transacted) {
      held.transaction = std::make_shared<Transaction>(Transaction{identity_, session_, {}});
      attach(exchange, held.transaction);
    }
    if (!message) {
      exchange.message.body = Bytes(held.delivery.bytes);
      return fail_unreadable(exchange, message.error());
    }
    exchange.message = std::move(*message);
    offer_key(exchange);
    if (id == 1 && ends_processes(held) && backlog_.failures(id) == 0)
      return fail_unreadable(exchange, set_aside_error(held.earlier));
    note_reply(*wire, held);
    if (held.reply_to && !wire->reply_to.empty()) exchange.pattern = ExchangePattern::in_out;
  }

  bool ends_processes(const Held& held) const {
    const int64_t limit = options_.source.deliveries_max.value_or(kDeliveriesToSetAside);
    return !restarts_were_clean_ && limit > 0 &&
           held.earlier >= std::max(limit, kCrashesToSetAside);
  }

  bool has_expired(uint64_t id) const {
    const auto found = held_.find(id);
    return found != held_.end() && found->second.expires != WallTime::max() &&
           found->second.expires <= client_->in_real_time().clock.wall();
  }

  void expire(uint64_t id) {
    ++client_->counts().expired;
    if (!std::exchange(warned_of_expiry_, true))
      warn("a message has expired before it started; drom_amqp_expired_total counts such messages");
    remove(id, outcome_of_expired(peer()));
  }

  void leave_route(uint64_t id) {
    if (Held* const held = find(id)) held->expires = WallTime::max();
    backlog_.left(id);
    if (suspect_ == id) suspect_ = 0;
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

  void finish(uint64_t id, const State& state) {
    if (!held_.contains(id)) return;
    if (state.kind == State::Kind::accepted) backlog_.succeeded(shard_.clock.steady());
    if (state.kind == State::Kind::modified) backlog_.returned(id);
    remove(id, state);
  }

  void remove(uint64_t id, const State& state) {
    const auto held = held_.extract(id);
    link_->settle(held.mapped().delivery.id, state);
    held_bytes_ -= held.mapped().delivery.bytes.size();
    backlog_.settled(id, held.mapped().group);
  }

  // The broker would deliver a released message behind the prefetched ones of its group.
  void release(uint64_t id) {
    const std::string& group = held_.at(id).group;
    if (stopped_ || !group.empty() || !peer().released || backlog_.probing())
      backlog_.put_back(id, group);
    else
      finish(id, {.kind = State::Kind::released});
  }

  // 0: no message is rejected.
  int64_t deliveries_max() const {
    if (!peer().rejected) return 0;
    return options_.source.deliveries_max.value_or(peer().keeps_rejected ? kDeliveriesMax : 0);
  }

  // The error's text stays here, because it can quote secrets.
  void reject(uint64_t id, ErrorKind kind) {
    ++client_->counts().rejected;
    const std::string why = "failed with an error of kind " + std::string(to_string(kind));
    finish(id, {.kind = State::Kind::rejected, .condition = {"drom:failed", why, {}}});
  }

  // Only the broker has its content, so the route's error handler could not keep it.
  void refuse_oversize(uint64_t id) {
    const bool rejects = deliveries_max() > 0;
    warn("a message of more than " + std::to_string(options_.message_bytes_max) + " bytes " +
         (rejects ? "is rejected" : "stays unsettled") + " (raise maxMessageSize)");
    if (rejects) reject(id, ErrorKind::data);
  }

  void fail(uint64_t id, const Error& error) {
    Held* const held = find(id);
    if (!held) return;
    const SteadyTime now = shard_.clock.steady();
    const RetryBacklog::Delivery delivery{
        id, held->earlier, held->earlier > 0,
        backlog_.failures(id) == 0 ? fingerprint_of(held->delivery.bytes) : 0};
    const Verdict verdict = backlog_.failed(delivery, error, now, shard_.rng.next());
    const bool rejects = deliveries_max() > 0;
    if (verdict.give_up && rejects) {
      const int64_t deliveries = held->earlier + backlog_.counted_failures(id);
      warn("a message is rejected at delivery " + std::to_string(deliveries) + ": " + error.what);
      return reject(id, error.kind);
    }
    if (verdict.give_up && !std::exchange(warned_, true))
      warn(
          std::string(
              "a message that cannot succeed is tried again and again; give the route a dead letter channel") +
          (peer().rejected ? ", or set maximumDeliveries if the queue has dead letters" : ""));
    ++client_->counts().retried;
    held->returns = verdict.counts && rejects && held->group.empty() && peer().modified;
    backlog_.retry(id, held->group, now + verdict.delay);
  }

  async<Result<void>> prepare_reply(const Exchange& exchange) {
    const std::shared_ptr<Session> session = session_;
    const Destination to = *held_.at(exchange.delivery).reply_to;
    MappingOptions mapping = options_.mapping;
    mapping.persistent = options_.reply.persistent;
    Result<amqp::WireMessage> wire =
        to_wire(exchange, to, mapping, peer(), client_->in_real_time());
    if (!wire) co_return wire.error();
    wire->correlation_id = held_.at(exchange.delivery).correlation_id;
    const Result<LinkPtr> link = co_await session->sender(to, options_.broker.send_timeout);
    if (!link) co_return link.error();
    if (Held* const held = find(exchange.delivery))
      held->reply = Outgoing{*link, amqp::encode(*wire)};
    co_return Result<void>();
  }

  // True if the request is done without its reply: the requester has gone, or has named an address
  // that the broker refuses. Otherwise the request fails.
  bool excuse(uint64_t id, const Error& error) {
    warn("a reply cannot be sent: " + error.message());
    if (error.refused() && !options_.reply.to) return true;
    fail(id, error);
    return false;
  }

  async<> send_replies(const std::vector<uint64_t>& ids) {
    std::vector<std::pair<LinkPtr, amqp::Ticket>> sent(ids.size());
    for (size_t i = 0; i < ids.size(); ++i)
      if (Held* const held = find(ids[i]); held && held->reply)
        sent[i] = {held->reply->link, held->reply->link->send(std::move(held->reply->bytes))};
    milliseconds patience = options_.broker.send_timeout;
    for (size_t i = 0; i < ids.size(); ++i) {
      if (sent[i].first) {
        const Result<void> done = co_await accepted(sent[i].first, sent[i].second, patience);
        if (!done && !excuse(ids[i], done.error())) continue;
      }
      finish(ids[i], State());
    }
  }

  async<Result<void>> commit(std::span<const uint64_t> ids) {
    Session::Work work;
    work.source = link_;
    for (const uint64_t id : ids) {
      const Held* const held = find(id);
      if (!held) co_return Error(ErrorKind::not_connected, "the link ended before the commit");
      const std::vector<Outgoing>& sends = held->transaction->sends;
      work.sends.insert(work.sends.end(), sends.begin(), sends.end());
      if (held->reply) work.sends.push_back(*held->reply);
      work.taken.push_back(held->delivery.id);
    }
    const std::shared_ptr<Session> session = session_;
    Result<void> done = co_await session->commit(std::move(work), options_.broker.send_timeout);
    if (done)
      for (const uint64_t id : ids) finish(id, State());
    co_return done;
  }

  // Messages that end together share a commit. If that fails, each gets its own.
  async<Result<void>> commit_all(const std::vector<uint64_t>& ids) {
    const auto overtakes = [this](uint64_t id) {
      return find(id) && backlog_.overtakes(id, find(id)->group);
    };
    Result<void> result;
    if (ids.size() > 1 && std::ranges::none_of(ids, overtakes)) {
      const Result<void> together = co_await commit(ids);
      if (together) co_return result;
    }
    for (const uint64_t& id : ids) {
      if (overtakes(id) || (!result && result.error().kind == ErrorKind::timeout && find(id))) {
        backlog_.put_back(id, find(id)->group);
        continue;
      }
      const std::span<const uint64_t> one(&id, 1);
      const Result<void> alone = co_await commit(one);
      if (alone) continue;
      fail(id, alone.error());
      result = alone;
    }
    co_return result;
  }

  EndpointOptions options_;
  std::shared_ptr<const std::string> identity_;
  Shard shard_;
  std::shared_ptr<Alarm> alarm_;
  std::shared_ptr<Client> client_;
  std::shared_ptr<Session> session_;
  LinkPtr link_;
  std::unordered_map<uint64_t, Held> held_;  // by an id that is unique across links
  RetryBacklog backlog_;
  bool restarts_were_clean_ = false;
  uint64_t last_id_ = 0;
  size_t held_bytes_ = 0;
  size_t recent_bytes_ = kFirstGuessBytes;
  size_t settling_ = 0;
  // A crash counts against all that is prefetched, and those messages come first at the next start.
  // So a process takes one at a time until it meets a message that is not suspect.
  bool cautious_ = true;
  uint64_t suspect_ = 0;  // in the route
  bool joined_ = false;
  bool stopped_ = false;
  bool tried_ = false;
  bool warned_ = false;
  bool warned_of_expiry_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(const EndpointOptions& options, BuildContext& context) {
  return std::make_unique<AmqpConsumer>(options, context);
}

}  // namespace drom::jms
