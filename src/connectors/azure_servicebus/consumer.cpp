// Receives under peek-lock. A lock's time runs from the moment of delivery, so the service gets
// credit only for what the route asks for, and for prefetchCount.
#include <boost/asio/io_context.hpp>

#include "base/utf8.hpp"
#include "broker/source.hpp"
#include "config/secrets.hpp"
#include "connectors/azure_servicebus/locks.hpp"
#include "connectors/azure_servicebus/message.hpp"
#include "rt/outside.hpp"
#include "spi/dead_letter.hpp"

namespace drom::servicebus {
namespace {

using amqp::Data;
using amqp::State;
using Kind = amqp::State::Kind;

constexpr const char* kSessionFilter = "com.microsoft:session-filter";
constexpr const char* kDeliveryCount = "amqp.servicebus.deliveryCount";
constexpr size_t kMessageBytesMax = size_t{101} << 20;
constexpr size_t kPollMax = 64;
constexpr size_t kUnsettledMax = 1000;
constexpr size_t kSettlingMax = 100;
constexpr size_t kHeldBytesMax = 4 * broker::kBufferBytesMax;  // above the largest message
constexpr size_t kSessionTurn = 1000;  // messages, after which other sessions get their chance
constexpr size_t kStalledSessionsMax = 16;
constexpr size_t kReasonMax = 4096;
constexpr milliseconds kHoldMax{60'000};
constexpr milliseconds kFirstSessionWait{1000};
constexpr milliseconds kSessionWait{60'000};
constexpr milliseconds kFirstMessageWait{10'000};
constexpr milliseconds kIdleMin{60'000};
constexpr milliseconds kCloseTime{5000};
constexpr milliseconds kCloseStep{5};

// The service adds the further entries of the condition to the properties of the message.
State dead_letter_state(const Error& error, const DeadLetterNote& note) {
  const auto fit = [](const std::string& text) {
    std::string out = mask_secrets(text.substr(0, 2 * kReasonMax)).substr(0, kReasonMax);
    return Data::string(out.substr(0, find_invalid_utf8(out)));
  };
  const std::string type = error.type.empty() ? std::string(to_string(error.kind)) : error.type;
  State out{.kind = Kind::rejected};
  out.condition.name = "com.microsoft:dead-letter";
  out.condition.info.add(Data::symbol("DeadLetterReason"), fit(type + ": " + error.what))
      .add(Data::symbol("DeadLetterErrorDescription"),
           fit((error.where.empty() ? "" : error.where + ": ") + error.message()));
  // Names that differ only in case are one header, so the service's own reason stands for ours.
  for (const auto& [name, value] : note.fields())
    if (!value.empty() && !iequals(name, "DeadLetterReason"))
      out.condition.info.add(Data::symbol(std::string(name)), Data::string(value));
  return out;
}

State abandoned() { return {.kind = Kind::modified, .failed = true}; }
State released() { return {.kind = Kind::released}; }

// The service has the limit of deliveries.
RetryRules retry_rules(const Options& options) {
  return {.attempts_max = options.dead_letters ? 1 : 0,
          .backoff = {options.requeue_delay, 2, kHoldMax, 0},
          .repeats_permanent = true};
}

// Attaches a feed. With sessions it waits for the next free one, and fails with kTimeout after `wait`.
async<Result<void>> attach_feed(std::shared_ptr<Locks> locks, std::shared_ptr<Client> client,
                                milliseconds wait) {
  Site& site = *locks->site;
  const auto feed = std::make_shared<Feed>();
  amqp::LinkOptions wanted;
  wanted.role = amqp::Role::receiver;
  wanted.name = feed->name = site.shard.rng.uuid();
  wanted.settle_mode = amqp::SettleMode::second;
  wanted.message_bytes_max = kMessageBytesMax;
  wanted.timeout = site.options.timeout;
  wanted.on_change = [all = locks.get()] { all->changed.ring_all(); };
  if (site.options.sessions) {
    wanted.filter.add(Data::symbol(kSessionFilter), Data());
    wanted.properties.add(Data::symbol(std::string(kTimeout)),
                          Data::of(amqp::Type::uint32, wait.count()));
    wanted.timeout += wait;
    wanted.long_poll = wait == kSessionWait;
  }
  const Result<std::shared_ptr<amqp::Link>> link = co_await client->attach(wanted);
  if (!link) co_return link.error();
  feed->link = *link;
  if (site.options.sessions) {
    const amqp::Attached& remote = feed->link->remote();
    const Data* const id = remote.filter.find(kSessionFilter);
    if (!id || id->is_null())
      co_return Error(ErrorKind::not_connected, "the service has not named the session");
    feed->session = amqp::to_value(*id).to_text();
    const Data* const ticks = remote.properties.find("com.microsoft:locked-until-utc");
    feed->lock.extend(ticks ? ticks->number / 10'000 + amqp::kYearOneUs / 1000 : 0, site);
    feed->lock.renew_until = site.clock->steady() + site.options.renew_max;
    feed->idle_at = site.clock->steady() + kFirstMessageWait;
  }
  locks->feeds.push_back(feed);
  locks->changed.ring_all();
  co_return Result<void>();
}

// The same, but it is no error if the service has no session to give.
async<Result<void>> add_feed(std::shared_ptr<Locks> locks, std::shared_ptr<Client> client,
                             milliseconds wait) {
  const Result<void> attached = co_await attach_feed(locks, client, wait);
  if (attached || !locks->site->options.sessions) co_return attached;
  const std::string& why = attached.error().type;
  const bool has_none =
      why == kTimeout || why == kBusy || why == "com.microsoft:session-cannot-be-locked";
  co_return has_none ? Result<void>() : attached;
}

async<> accept_sessions(std::shared_ptr<Locks> locks, std::shared_ptr<Client> client,
                        std::shared_ptr<std::optional<Error>> end) {
  while (!client->failure() && !*end) {
    // Only other sessions can show whether a stalled one or the target is at fault.
    const auto stalled = static_cast<size_t>(
        std::ranges::count_if(locks->feeds, [](const auto& feed) { return feed->stalled; }));
    if (locks->feeds.size() >=
        locks->site->options.concurrent + std::min(stalled, kStalledSessionsMax)) {
      co_await locks->changed.wait(*locks->site->clock, milliseconds::max());
      continue;
    }
    const Result<void> added = co_await add_feed(locks, client, kSessionWait);
    if (!added) *end = added.error();
  }
  locks->changed.ring_all();
}

// A message without an outcome, kept where the route cannot change it.
struct Kept final : broker::Delivery {
  uint64_t lock = 0;  // its id in Locks; 0 once it has an outcome
  Message message;
  bool running = false;
};

class LockSubscription final : public broker::Subscription {
 public:
  LockSubscription(std::shared_ptr<Locks> locks, std::string route)
      : route_(std::move(route)), locks_(std::move(locks)) {}

  async<Result<void>> open() override {
    Result<void> connected = co_await client_->open();
    if (!connected) co_return connected;
    Result<void> added = co_await add_feed(locks_, client_, kFirstSessionWait);
    if (!added) co_return added;
    opened_ = true;
    locks_->on_tick = [this] {
      collect();
      keep_locks();
    };
    tasks_.spawn(kScheme, locks_->renew(locks_, client_));
    tasks_.spawn(kScheme, locks_->confirm(locks_, client_));
    if (options_.sessions) tasks_.spawn(kScheme, accept_sessions(locks_, client_, end_));
    co_return added;
  }

  async<Result<broker::Deliveries>> fetch(size_t /*max*/) override {
    while (!stopped_) {
      collect();
      if (!arrived_.empty()) co_return std::exchange(arrived_, broker::Deliveries());
      if (const std::optional<Error> error = failure()) {
        if (!was_idle(*error)) co_return *error;
        const Result<void> added = co_await add_feed(locks_, client_, kSessionWait);
        if (!added || closed_) co_return *error;
        locks_->feeds.erase(locks_->feeds.begin());
        continue;
      }
      pace();
      co_await locks_->changed.wait(clock_, milliseconds::max());
    }
    co_return broker::Deliveries();
  }

  void pace() override {
    const broker::Demand now = demand();
    const size_t parked = locks_->settling() + now.repeats;
    if (now.asked == 0 ||
        (!options_.sessions && parked >= kSettlingMax + options_.prefetch + now.beside_prefetch))
      return;
    if (!options_.sessions && options_.prefetch == 0 && now.bytes >= kHeldBytesMax) return;
    for (const std::shared_ptr<Feed>& feed : locks_->feeds) {
      const size_t wanted =
          options_.prefetch + (feed->session ? 1 : std::min(now.asked, options_.concurrent));
      const size_t have =
          feed->link->credit() + (feed->session ? feed->held : now.fresh + arrived_.size());
      if (have < wanted && !feed->ending) feed->link->flow(wanted - have);
    }
  }

  bool admit(broker::Delivery& delivery) override {
    auto& kept = static_cast<Kept&>(delivery);
    kept.running = may_start(locks_->at(kept.lock));
    if (!kept.running) give_back(kept);
    return kept.running;
  }

  bool wants(broker::Delivery& delivery, bool can) override {
    auto& kept = static_cast<Kept&>(delivery);
    if (kept.lock == 0) return true;
    if (!can || stopped_ || !may_start(locks_->at(kept.lock))) return false;
    // The service's own RECEIVE_AND_DELETE would lose what is prefetched at each stop.
    if (options_.deletes) finish(kept, State());
    return true;
  }

  void fill(Exchange& exchange, const broker::DeliveryPtr& delivery) const override {
    const auto& kept = static_cast<Kept&>(*delivery);
    exchange.message = kept.message;
    Headers& headers = exchange.message.headers;
    if (kept.failures > 0)
      headers.set(kDeliveryCount, Value(kept.earlier_attempts + kept.failures));
    exchange.key = headers.text("amqp.servicebus.sessionId");
    exchange.sequence = kept.key;
  }

  void left(broker::Delivery& delivery, Receipt* receipt) override {
    if (!receipt) return;
    auto& kept = static_cast<Kept&>(delivery);
    kept.running = false;
    if (kept.lock == 0 || (options_.deletes && receipt->outcome == Outcome::failed))
      receipt->outcome = Outcome::done;
  }

  bool settles(broker::Delivery& delivery, const Error& error, const Verdict& verdict) override {
    auto& kept = static_cast<Kept&>(delivery);
    if (verdict.give_up) {
      const DeadLetterNote note(
          error, route_, options_.uri,
          std::string(kept.message.headers.text("amqp.servicebus.messageId")) + "/" +
              std::to_string(kept.fingerprint));
      site_.shard.log.warn(kScheme,
                           options_.uri + ": a message becomes a dead letter: " + note.reason());
      finish(kept, dead_letter_state(error, note));
    } else if (verdict.counts) {
      // Waiting helps only an error that can pass. A dead letter has no limit of deliveries, and
      // would circle at full speed.
      const bool waits = error.retryable() || options_.sub_queue;
      finish(kept, abandoned(), waits ? verdict.delay : milliseconds(0));
    } else {
      locks_->at(kept.lock).feed->stalled = true;
      locks_->changed.ring_all();
    }
    return kept.lock == 0;
  }

  async<Result<void>> acknowledge(const broker::Deliveries& done) override {
    for (const broker::DeliveryPtr& delivery : done) finish(static_cast<Kept&>(*delivery), State());
    co_return Result<void>();
  }

  // The service tells only by a timeout that no further session has messages.
  async<Result<void>> measure() override {
    if (options_.sessions) {
      const Result<void> next = co_await attach_feed(locks_, client_, kFirstSessionWait);
      if (next) co_return Error(ErrorKind::transient, "a session has messages");
      if (next.error().type != kTimeout) co_return next;
    }
    Result<void> drained;
    for (const std::shared_ptr<Feed>& feed : std::vector(std::from_range, locks_->feeds))
      if (drained && feed->link) drained = co_await amqp::await_drain(feed->link, clock_);
    if (!stopped_) pace();
    co_return drained;
  }

  void interrupt() override {
    stopped_ = true;
    if (!opened_) client_->abort();
    locks_->changed.ring_all();
  }

  async<> disconnect() override {
    const Counted awaited(Outside::of(site_.shard.io).answers);
    *end_ = Error(ErrorKind::cancelled, "closed");
    const SteadyTime end = clock_.steady() + kCloseTime;
    // Unused credit would fetch a released message again, which would then stay locked.
    if (!options_.sessions && !locks_->feeds.empty()) {
      const std::shared_ptr<Feed> feed = locks_->feeds.front();
      while (feed->works() && !feed->link->drain() && clock_.steady() < end)
        co_await clock_.sleep(kCloseStep);
    }
    collect();
    release_waiting();
    while (opened_ && locks_->settling() > 0 && !client_->failure() &&
           clock_.steady() < end + kCloseTime)
      co_await locks_->changed.wait(clock_, kCloseTime);
    for (const std::shared_ptr<Feed>& feed : std::exchange(locks_->feeds, {})) feed->link.reset();
    co_await client_->close();
    locks_->changed.ring_all();
    co_await tasks_.wait(kCloseTime);
    release_waiting();
    locks_->feeds.clear();
  }
  void close() override {
    if (std::exchange(closed_, true)) return;
    locks_->on_tick = [] {};
    client_->abort();
    locks_->changed.ring_all();
  }

 private:
  std::optional<Error> failure() {
    if (client_->failure()) return site_.judge(*client_->failure());
    if (options_.sessions || locks_->feeds.front()->works()) return *end_;
    return site_.judge(*locks_->feeds.front()->link->failure());
  }

  // The service closes a link after ten idle minutes. That is no failure unless it recurs.
  bool was_idle(const Error& error) {
    if (options_.sessions || error.type != "amqp:link:detach-forced") return false;
    const SteadyTime now = clock_.steady();
    return std::exchange(locks_->next_idle, now + kIdleMin) <= now;
  }

  // Takes what has arrived, and leaves the sessions that are over.
  void collect() {
    for (const std::shared_ptr<Feed>& feed : locks_->feeds)
      while (const std::optional<amqp::Delivery> delivery = feed->link->take())
        keep(feed, *delivery);
    const SteadyTime now = clock_.steady();
    std::erase_if(locks_->feeds, [&](const std::shared_ptr<Feed>& feed) {
      if (!feed->session || (feed->held > 0 && feed->works())) return false;
      if (feed->works() && !feed->ending && !feed->lock.lost && now < feed->idle_at &&
          feed->served < kSessionTurn)
        return false;
      feed->link.reset();
      locks_->changed.ring_all();
      return true;
    });
  }

  void keep(const std::shared_ptr<Feed>& feed, const amqp::Delivery& delivery) {
    Result<amqp::WireMessage> wire = amqp::decode_message(delivery.bytes);
    if (delivery.oversize) wire = Error(ErrorKind::data, "it has more than 100 MB");
    Held held;
    held.feed = feed;
    held.delivery = delivery.id;
    held.token = lock_token(delivery.tag);
    const uint32_t earlier = wire ? wire->delivery_count : 0;
    held.lock().renew_until = clock_.steady() + options_.renew_max;
    const Data* const until = wire ? wire->annotations.find("x-opt-locked-until") : nullptr;
    held.own_lock.extend(until ? until->number : 0, site_);
    Result<Message> message =
        wire ? from_wire(std::move(*wire), held.token) : Result<Message>(wire.error());
    const uint64_t id = locks_->add(std::move(held));
    ++feed->served;
    if (!message) {
      site_.shard.log.warn(kScheme, options_.uri +
                                        ": an unreadable message is left to the dead letters: " +
                                        message.error().what);
      if (options_.sub_queue) return locks_->settle(id, abandoned(), kHoldMax);
      return locks_->settle(
          id, dead_letter_state(message.error(), {message.error(), route_, options_.uri, {}}));
    }
    auto kept = std::make_shared<Kept>();
    kept->lock = id;
    kept->bytes = delivery.bytes.size();
    kept->message = std::move(*message);
    if (feed->session) kept->key = "session " + *feed->session;  // its id can be empty
    kept->earlier_attempts = earlier;
    kept->redelivered = earlier > 0;
    if (const Value* const number = kept->message.headers.find("amqp.servicebus.sequenceNumber"))
      kept->fingerprint = number->to_int().value_or(0);
    arrived_.push_back(std::move(kept));
  }

  // The time for which a lock is renewed counts from the last call.
  bool may_start(Held& message) const {
    const SteadyTime now = clock_.steady();
    if (!message.feed->works() || message.feed->ending || !message.lock().alive(now)) return false;
    message.lock().renew_until = now + options_.renew_max;
    return true;
  }

  // A lock that ends counts as a delivery, so an outage does not use up the time of its renewal.
  void keep_locks() {
    const broker::Deliveries all = unsettled();
    if (std::ranges::none_of(all, &broker::Delivery::failures)) return;
    const SteadyTime until = clock_.steady() + kHoldMax;
    for (const broker::DeliveryPtr& delivery : all) {
      const auto& kept = static_cast<Kept&>(*delivery);
      if (kept.running || kept.lock == 0) continue;
      Lock& lock = locks_->at(kept.lock).lock();
      lock.renew_until = std::max(lock.renew_until, until);
    }
  }

  void finish(Kept& kept, State outcome, milliseconds delay = {}) {
    if (kept.lock == 0) return;
    locks_->at(kept.lock).feed->stalled = false;
    locks_->settle(std::exchange(kept.lock, 0), std::move(outcome), delay);
  }

  // During a stop the outcome waits for disconnect(), which withdraws the credit first.
  void give_back(Kept& kept) { finish(kept, released(), stopped_ ? kHoldMax : milliseconds(0)); }

  // In the order of their arrival.
  void release_waiting() {
    broker::Deliveries all = unsettled();
    all.insert(all.end(), arrived_.begin(), arrived_.end());
    std::ranges::sort(all, {}, [](const auto& one) { return static_cast<Kept&>(*one).lock; });
    for (const broker::DeliveryPtr& delivery : all) give_back(static_cast<Kept&>(*delivery));
    locks_->flush();
  }

  std::string route_;
  std::shared_ptr<Locks> locks_;
  Site& site_ = *locks_->site;
  const Options& options_ = site_.options;
  Clock& clock_ = *site_.clock;
  TaskGroup tasks_{site_.shard.io, clock_, site_.shard.log};
  std::shared_ptr<Client> client_ = std::make_shared<Client>(locks_->site);
  // Why no more sessions are accepted.
  std::shared_ptr<std::optional<Error>> end_ = std::make_shared<std::optional<Error>>();
  broker::Deliveries arrived_;  // until the next fetch()
  bool opened_ = false;
  bool stopped_ = false;
  bool closed_ = false;
};

ConsumerTraits traits_of(const Options& options) {
  ConsumerTraits out;
  out.keyed = options.sessions;
  out.overtakes = !options.deletes && !out.keyed;
  out.in_flight_max = options.concurrent * (out.keyed ? options.prefetch + 1 : 1);
  out.poll_max = std::max(options.concurrent, std::min(options.prefetch, kPollMax));
  out.window = options.concurrent + options.prefetch;
  out.in_flight_option = "maxConcurrentCalls";
  out.window_option = "prefetchCount";
  if (!options.deletes)
    out.unsettled_max = out.keyed ? options.prefetch : std::max(options.prefetch, kUnsettledMax);
  return out;
}

}  // namespace

std::unique_ptr<Consumer> make_consumer(Options options, BuildContext& context) {
  broker::SourceParts parts;
  parts.system = kScheme;
  parts.uri = options.uri;
  parts.features.own_flow = true;
  parts.state->rules = retry_rules(options);
  parts.traits = traits_of(options);
  const auto locks = std::make_shared<Locks>(std::make_shared<Site>(std::move(options), context));
  parts.subscribe = [locks, route = std::string(context.route_id())] {
    return std::make_unique<LockSubscription>(locks, route);
  };
  return broker::make_source(std::move(parts), context);
}

}  // namespace drom::servicebus
