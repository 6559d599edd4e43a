// Receives under peek-lock. A lock's time runs from the moment of delivery, so the service gets
// credit only for what the route asks for, and for prefetchCount.
#include <boost/asio/io_context.hpp>
#include <set>

#include "base/utf8.hpp"
#include "config/secrets.hpp"
#include "connectors/azure_servicebus/locks.hpp"
#include "connectors/azure_servicebus/message.hpp"
#include "machines/retry_backlog.hpp"
#include "rt/outside.hpp"
#include "spi/capabilities.hpp"
#include "spi/dead_letter.hpp"
#include "spi/source_group.hpp"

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
State dead_letter(const Error& error, const DeadLetterNote& note) {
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
RetryRules rules_of(const Options& options) {
  return {.attempts_max = options.dead_letters ? 1 : 0,
          .backoff = {options.requeue_delay, 2, kHoldMax, 0},
          .repeats_permanent = true};
}

// Attaches a feed. With sessions it waits for the next free one; none within `wait` is no error.
async<Result<void>> add_feed(std::shared_ptr<Locks> locks, std::shared_ptr<Client> client,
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
  if (!link) {
    const std::string& why = link.error().type;
    if (site.options.sessions &&
        (why == kTimeout || why == kBusy || why == "com.microsoft:session-cannot-be-locked"))
      co_return Result<void>();
    co_return link.error();
  }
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

class ServiceBusConsumer final : public Consumer, public HoldAware {
 public:
  ServiceBusConsumer(const std::shared_ptr<Site>& site, std::string_view route)
      : route_(route),
        locks_(std::make_shared<Locks>(site)),
        site_(*site),
        options_(site->options),
        clock_(*site->clock),
        tasks_(site->shard.io, clock_, site->shard.log),
        backlog_(rules_of(options_)) {
    locks_->on_tick = [this] {
      collect();
      keep_locks();
    };
  }
  ~ServiceBusConsumer() override {
    if (client_) client_->abort();
    locks_->changed.ring_all();
  }

  ConsumerTraits traits() const override {
    ConsumerTraits out;
    out.keyed = options_.sessions;
    out.overtakes = !options_.deletes && !out.keyed;
    out.in_flight_max = options_.concurrent * (out.keyed ? options_.prefetch + 1 : 1);
    out.poll_max = std::max(options_.concurrent, std::min(options_.prefetch, kPollMax));
    out.window = options_.concurrent + options_.prefetch;
    if (!options_.deletes)
      out.unsettled_max =
          out.keyed ? options_.prefetch : std::max(options_.prefetch, kUnsettledMax);
    return out;
  }

  async<Result<void>> open() override {
    stopped_ = opened_ = false;
    end_ = std::make_shared<std::optional<Error>>();
    client_ = std::make_shared<Client>(locks_->site);
    Result<void> connected = co_await client_->open();
    if (!connected) co_return connected;
    Result<void> added = co_await add_feed(locks_, client_, kFirstSessionWait);
    if (!added) co_return added;
    opened_ = true;
    tasks_.spawn(kScheme, locks_->renew(locks_, client_));
    tasks_.spawn(kScheme, locks_->confirm(locks_, client_));
    if (options_.sessions) tasks_.spawn(kScheme, accept_sessions(locks_, client_, end_));
    co_return added;
  }

  async<Result<Batch>> poll(size_t max) override {
    while (!stopped_) {
      collect();
      if (std::optional<Error> error = failure()) {
        if (was_idle(*error)) {
          const Result<void> added = co_await add_feed(locks_, client_, kSessionWait);
          if (added) {
            locks_->feeds.erase(locks_->feeds.begin());
            continue;
          }
        }
        error->kind = ErrorKind::not_connected;
        co_return *error;
      }
      const SteadyTime now = clock_.steady();
      const size_t allowed = std::min(max, backlog_.allowed(now));
      if (allowed > 0) give_credit(allowed);
      Batch batch = take(allowed, now);
      if (!batch.empty()) co_return batch;
      const Counted waiting(Outside::of(site_.shard.io).news);
      const milliseconds limit = backlog_.until_due(now);
      co_await locks_->changed.wait(clock_, limit);
    }
    co_return Batch();
  }

  bool wants(const Exchange& exchange) const override {
    const uint64_t id = exchange.delivery;
    if (deleted_.contains(id)) return true;
    if (backlog_.blocks(exchange.sequence, clock_.steady())) return false;
    if (stopped_ || !may_start(locks_->at(id))) return false;
    // The service's own RECEIVE_AND_DELETE would lose what is prefetched at each stop.
    if (options_.deletes && deleted_.insert(id).second) locks_->settle(id, State());
    return true;
  }

  void held(const Exchange& exchange) override {
    backlog_.left(exchange.delivery);
    locks_->changed.ring_all();
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    const SteadyTime now = clock_.steady();
    for (const Receipt& receipt : receipts) {
      const uint64_t id = receipt.exchange.delivery;
      Kept& kept = kept_.at(id);
      kept.running = false;
      backlog_.left(id);
      if (receipt.outcome == Outcome::done) backlog_.succeeded(now);
      if (deleted_.erase(id) > 0)
        forget(id);
      else if (receipt.outcome == Outcome::released &&
               (backlog_.probing() || backlog_.blocks(kept.group, now)))
        backlog_.put_back(id, kept.group);
      else if (receipt.outcome == Outcome::released)
        release(id);
      else if (receipt.outcome == Outcome::done || options_.deletes)
        finish(id, State());
      else
        fail(id, receipt.exchange.error ? *receipt.exchange.error : Error(), now);
    }
    locks_->changed.ring_all();
    co_return Result<void>();
  }

  void stop() override {
    stopped_ = true;
    if (client_ && !opened_) client_->abort();
    locks_->changed.ring_all();
  }

  async<> close() override {
    if (!client_) co_return;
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

 private:
  // A message without an outcome, kept where the route cannot change it.
  struct Kept {
    Message message;
    std::string group;
    bool running = false;
  };

  std::optional<Error> failure() {
    if (client_->failure()) return site_.judge(*client_->failure());
    if (options_.sessions || locks_->feeds.front()->works()) return *end_;
    return site_.judge(*locks_->feeds.front()->link->failure());
  }

  // The service closes a link after ten idle minutes. That is no failure unless it recurs.
  bool was_idle(const Error& error) {
    if (options_.sessions || error.type != "amqp:link:detach-forced") return false;
    const SteadyTime now = clock_.steady();
    return std::exchange(next_idle_, now + kIdleMin) <= now;
  }

  // Takes what has arrived, and leaves the sessions that are over.
  void collect() {
    for (const std::shared_ptr<Feed>& feed : locks_->feeds)
      while (const std::optional<amqp::Delivery> delivery = feed->link->take())
        admit(feed, *delivery);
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

  void admit(const std::shared_ptr<Feed>& feed, const amqp::Delivery& delivery) {
    Result<amqp::WireMessage> wire = amqp::decode_message(delivery.bytes);
    if (delivery.oversize) wire = Error(ErrorKind::data, "it has more than 100 MB");
    Held held;
    held.feed = feed;
    held.delivery = delivery.id;
    held.token = lock_token(delivery.tag);
    held.earlier_deliveries = wire ? wire->delivery_count : 0;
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
          id, dead_letter(message.error(), {message.error(), route_, options_.uri, {}}));
    }
    // The id of a session can be empty.
    kept_[id] = {std::move(*message), feed->session ? "session " + *feed->session : ""};
    waiting_.push_back(id);
  }

  void give_credit(size_t asked) {
    const size_t parked = locks_->settling() + backlog_.waiting();
    if (!options_.sessions &&
        parked >= kSettlingMax + options_.prefetch + backlog_.beside_prefetch())
      return;
    for (const std::shared_ptr<Feed>& feed : locks_->feeds) {
      const size_t wanted =
          options_.prefetch + (feed->session ? 1 : std::min(asked, options_.concurrent));
      const size_t have = feed->link->credit() + (feed->session ? feed->held : waiting_.size());
      if (have < wanted && !feed->ending) feed->link->flow(wanted - have);
    }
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
    if (backlog_.failing() == 0) return;
    const SteadyTime until = clock_.steady() + kHoldMax;
    for (const auto& [id, kept] : kept_) {
      if (kept.running) continue;
      Lock& lock = locks_->at(id).lock();
      lock.renew_until = std::max(lock.renew_until, until);
    }
  }

  Batch take(size_t max, SteadyTime now) {
    Batch out;
    while (out.size() < max) {
      std::optional<uint64_t> id = backlog_.next(now);
      if (!id && !waiting_.empty()) {
        id = waiting_.front();
        waiting_.pop_front();
      }
      if (id)
        begin(*id, out);
      else if (!backlog_.rewind())
        break;
    }
    return out;
  }

  void begin(uint64_t id, Batch& batch) {
    if (!may_start(locks_->at(id))) return release(id);
    Kept& kept = kept_.at(id);
    if (!backlog_.start(id, kept.group)) return;
    kept.running = true;
    Exchange& exchange = batch.emplace_back(kept.message);
    Headers& headers = exchange.message.headers;
    if (const int64_t failures = backlog_.failures(id); failures > 0)
      headers.set(kDeliveryCount, Value(locks_->at(id).earlier_deliveries + failures));
    exchange.delivery = id;
    exchange.key = headers.text("amqp.servicebus.sessionId");
    offer_key(exchange);
    exchange.sequence = kept.group;
  }

  void fail(uint64_t id, const Error& error, SteadyTime now) {
    const Held& held = locks_->at(id);
    const Kept& kept = kept_.at(id);
    const Value* const number = kept.message.headers.find("amqp.servicebus.sequenceNumber");
    const RetryBacklog::Delivery delivery{id, held.earlier_deliveries, held.earlier_deliveries > 0,
                                          number ? number->to_int().value_or(0) : 0};
    const Verdict verdict = backlog_.failed(delivery, error, now, site_.shard.rng.next());
    if (verdict.give_up) {
      const DeadLetterNote note(
          error, route_, options_.uri,
          std::string(kept.message.headers.text("amqp.servicebus.messageId")) + "/" +
              std::to_string(number ? number->to_int().value_or(0) : 0));
      site_.shard.log.warn(kScheme,
                           options_.uri + ": a message becomes a dead letter: " + note.reason());
      return finish(id, dead_letter(error, note));
    }
    if (!verdict.counts) {
      held.feed->stalled = true;
      return backlog_.retry(id, kept.group, now + verdict.delay);
    }
    backlog_.returned(id);
    // Waiting helps only an error that can pass. A dead letter has no limit of deliveries, and would
    // circle at full speed.
    const bool waits = error.retryable() || options_.sub_queue;
    finish(id, abandoned(), waits ? verdict.delay : milliseconds(0));
  }

  void forget(uint64_t id) { backlog_.settled(id, kept_.extract(id).mapped().group); }

  void finish(uint64_t id, State outcome, milliseconds delay = {}) {
    forget(id);
    locks_->at(id).feed->stalled = false;
    locks_->settle(id, std::move(outcome), delay);
  }

  // During a stop the outcome waits for close(), which withdraws the credit first.
  void release(uint64_t id) { finish(id, released(), stopped_ ? kHoldMax : milliseconds(0)); }

  void release_waiting() {
    for (auto at = kept_.begin(); at != kept_.end();) {
      const auto& [id, kept] = *at++;
      if (!kept.running) release(id);
    }
    waiting_.clear();
    backlog_.clear();
    locks_->flush();
  }

  std::string route_;
  std::shared_ptr<Locks> locks_;
  Site& site_;
  const Options& options_;
  Clock& clock_;
  TaskGroup tasks_;
  std::shared_ptr<Client> client_;
  std::shared_ptr<std::optional<Error>> end_;  // why no more sessions are accepted
  std::map<uint64_t, Kept> kept_;
  std::deque<uint64_t> waiting_;  // those that are new
  RetryBacklog backlog_;
  mutable std::set<uint64_t> deleted_;  // completed at their start, and still running
  SteadyTime next_idle_{};
  bool opened_ = false;
  bool stopped_ = false;
};

}  // namespace

std::unique_ptr<Consumer> make_consumer(Options options, BuildContext& context) {
  return std::make_unique<ServiceBusConsumer>(std::make_shared<Site>(std::move(options), context),
                                              context.route_id());
}

}  // namespace drom::servicebus
