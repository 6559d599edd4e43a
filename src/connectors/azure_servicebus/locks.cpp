#include "connectors/azure_servicebus/locks.hpp"

#include "rt/run_all.hpp"

namespace drom::servicebus {
namespace {

using amqp::Data;
using Kind = amqp::State::Kind;

constexpr milliseconds kTick{50};
// These bounds keep a lock alive where the two clocks differ.
constexpr milliseconds kRenewMin{500};
constexpr milliseconds kRenewMax{10'000};
constexpr int64_t kLockMaxMs = 300'000;
constexpr size_t kRenewalsMax = 100;  // at once
constexpr milliseconds kWarnPause{10'000};

bool is_lock_lost(const Error& error) {
  return error.type == "com.microsoft:message-lock-lost" ||
         error.type == "com.microsoft:session-lock-lost";
}

Data disposition_request(const Held& message) {
  Data out = map_of("lock-tokens", Data::array({message.token}));
  const char* status = message.outcome.kind == Kind::accepted ? "completed" : "abandoned";
  if (message.outcome.kind == Kind::rejected) {
    status = "suspended";
    const Data& info = message.outcome.condition.info;
    out.add(Data::string("deadletter-reason"), *info.find("DeadLetterReason"))
        .add(Data::string("deadletter-description"), *info.find("DeadLetterErrorDescription"));
    Data properties;
    for (size_t i = 0; i + 1 < info.items.size(); i += 2)
      properties.add(Data::string(info.items[i].bytes), info.items[i + 1]);
    out.add(Data::string("properties-to-modify"), std::move(properties));
  }
  return out.add(Data::string("disposition-status"), Data::string(status));
}

}  // namespace

void Lock::extend(int64_t until_ms, const Site& site) {
  const int64_t wall_ms = site.now_ms();
  const milliseconds left(std::clamp(until_ms, wall_ms, wall_ms + kLockMaxMs) - wall_ms);
  const SteadyTime now = site.clock->steady();
  renew_at = now + std::clamp(left / 3, kRenewMin, kRenewMax);
  // A lock that seems over on arrival shows a wrong clock.
  expires = left.count() > 0 ? now + left : SteadyTime::max();
}

uint64_t Locks::add(Held message) {
  ++message.feed->held;
  held_.emplace(++last_id_, std::move(message));
  changed.ring_all();
  return last_id_;
}

void Locks::forget(uint64_t id) {
  Feed& feed = *at(id).feed;
  --feed.held;
  feed.idle_at = site->clock->steady() + site->options.session_idle;
  held_.erase(id);
  changed.ring_all();
}

void Locks::settle(uint64_t id, amqp::State outcome, milliseconds delay) {
  Held& message = at(id);
  // The service delivers the later messages of a session before one that was given back. Closing
  // the link gives all back in order, and counts no delivery.
  if (message.feed->session) {
    if (outcome.kind == Kind::modified || outcome.kind == Kind::released)
      message.feed->ending = true;
    if (outcome.kind == Kind::released) return forget(id);
  }
  message.outcome = std::move(outcome);
  if (delay.count() == 0) return state(id);
  delayed_.emplace(site->clock->steady() + delay, id);
}

void Locks::flush(SteadyTime until) {
  while (!delayed_.empty() && delayed_.begin()->first <= until)
    state(delayed_.extract(delayed_.begin()).mapped());
}

void Locks::state(uint64_t id) {
  Held& message = at(id);
  if (message.feed->works())
    message.ticket = message.feed->link->propose(message.delivery, message.outcome);
  message.stated = true;
  stated_.push_back(id);
  changed.ring_all();
}

async<> Locks::confirm([[maybe_unused]] std::shared_ptr<Locks> self,
                       std::shared_ptr<Client> client) {
  while (!client->failure()) {
    if (stated_.empty()) {
      co_await changed.wait(*site->clock, milliseconds::max());
      continue;
    }
    Held& message = at(stated_.front());
    const Result<void> confirmed = co_await confirm_one(*client, message);
    if (client->failure() && !confirmed) break;
    if (!confirmed && confirmed.error().type == kBusy && !message.feed->session) continue;
    if (!confirmed)
      lose(message.lock(), confirmed.error());
    else if (message.outcome.kind == Kind::rejected)
      ++site->figures.dead_letters;
    forget(stated_.front());
    stated_.pop_front();
  }
  changed.ring_all();
}

async<Result<void>> Locks::confirm_one(Client& client, Held& message) {
  const std::shared_ptr<amqp::Link> link = message.feed->link;
  Error error(ErrorKind::not_connected, "the link of its session has ended");
  if (const amqp::Ticket ticket = std::exchange(message.ticket, nullptr); ticket && link) {
    const Result<amqp::State> answer = co_await link->outcome(ticket, site->options.timeout);
    // The service repeats the outcome, so only a condition means a refusal.
    if (answer && (answer->condition.name.empty() ||
                   answer->condition.name == message.outcome.condition.name))
      co_return Result<void>();
    error = site->judge(
        answer ? amqp::to_error(answer->condition, "the outcome was refused", ErrorKind::transient)
               : answer.error());
    if (error.kind == ErrorKind::timeout) client.abort();
  }
  if (message.feed->session || is_lock_lost(error) || client.failure()) co_return error;
  const std::string operation = "update-disposition";
  const Result<Data> reply =
      co_await client.manage(operation, disposition_request(message), std::string());
  if (!reply) co_return reply.error();
  co_return Result<void>();
}

async<> Locks::renew([[maybe_unused]] std::shared_ptr<Locks> self, std::shared_ptr<Client> client) {
  while (!client->failure()) {
    on_tick();
    const SteadyTime now = site->clock->steady();
    flush(now);
    std::vector<async<>> due;
    for (const auto& [id, message] : held_)
      if (!message.stated && message.own_lock.due(now) && due.size() < kRenewalsMax)
        due.push_back(renew_message(*client, id));
    const auto session = std::ranges::find_if(
        feeds, [&](const auto& feed) { return feed->works() && feed->lock.due(now); });
    if (!due.empty())
      co_await run_all(std::move(due));
    else if (session != feeds.end())
      co_await renew_session(*client, *session);
    else if (held_.empty() && (!site->options.sessions || feeds.empty()))
      co_await changed.wait(*site->clock, milliseconds::max());
    else
      co_await site->clock->sleep(kTick);
  }
}

// A partitioned entity refuses a request with the tokens of several partitions.
async<> Locks::renew_message(Client& client, uint64_t id) {
  if (!held_.contains(id)) co_return;
  const std::string operation = "renew-lock";
  const Data request = map_of("lock-tokens", Data::array({at(id).token}));
  const Result<Data> reply = co_await client.manage(operation, request, at(id).feed->name);
  if (client.failure() || !held_.contains(id) || at(id).stated) co_return;
  if (!reply) co_return not_renewed(at(id).own_lock, reply.error());
  const Data* const times = reply->find("expirations");
  at(id).own_lock.extend(times && !times->items.empty() ? times->items[0].number : 0, *site);
  ++site->figures.locks_renewed;
}

async<> Locks::renew_session(Client& client, std::shared_ptr<Feed> feed) {
  const std::string operation = "renew-session-lock";
  const Data request = map_of("session-id", Data::string(*feed->session));
  const Result<Data> reply = co_await client.manage(operation, request, feed->name);
  if (!feed->works()) co_return;
  if (!reply) co_return not_renewed(feed->lock, reply.error());
  const Data* const time = reply->find("expiration");
  feed->lock.extend(time ? time->number : 0, *site);
  ++site->figures.locks_renewed;
}

void Locks::not_renewed(Lock& lock, const Error& error) {
  const SteadyTime now = site->clock->steady();
  lock.renew_at = now + kRenewMin;
  if (is_lock_lost(error) || now >= lock.expires) lose(lock, error);
}

void Locks::lose(Lock& lock, const Error& error) {
  if (std::exchange(lock.lost, true)) return;
  ++site->figures.locks_lost;
  const SteadyTime now = site->clock->steady();
  if (now < quiet_until_) return;
  quiet_until_ = now + kWarnPause;
  site->shard.log.warn(
      kScheme,
      site->options.uri + ": a lock is lost, so its message can come again: " + error.message());
}

}  // namespace drom::servicebus
