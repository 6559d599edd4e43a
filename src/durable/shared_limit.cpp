#include "durable/shared_limit.hpp"

#include <algorithm>
#include <set>

#include "durable/bucket_owner.hpp"
#include "durable/tables.hpp"
#include "sql/driver.hpp"

namespace drom::durable {
namespace {

constexpr int64_t kReservation = 0;  // a bucket
constexpr milliseconds kReserveAfter{500};
constexpr milliseconds kLookMin{10}, kLookMax{200}, kRateLookMax{1000};
constexpr milliseconds kPurgeEvery{60'000};
constexpr milliseconds kReturnWaitMax{2000};
constexpr milliseconds kFailurePause{100};
constexpr int kFailuresMax = 3;

}  // namespace

SharedLimit::Ticket::~Ticket() {
  if (const std::shared_ptr<SharedLimit> limit = limit_.lock()) limit->leave(*this);
}

async<Result<bool>> SharedLimit::Ticket::wait(Clock& clock, bool until_full) {
  while (in_line_ && !(until_full && full_)) co_await changed_.wait(clock, milliseconds::max());
  if (error_) co_return *error_;
  co_return !in_line_;
}

SharedLimit::SharedLimit(sql::Database& database, const Shard& shard, BackgroundWork& background,
                         Options options)
    : database_(database),
      shard_(shard),
      background_(background),
      options_(std::move(options)),
      owner_(Rng(entropy_seed()).uuid()),
      sql_(sql::Syntax::of(database.dialect())),
      alarm_(shard.clock.make_alarm()) {}

// A key can be a secret, such as that of an API.
std::string SharedLimit::resource_of(std::string_view key) const {
  return "throttle:" + options_.name + "/" + std::to_string(stable_hash(key));
}

std::optional<size_t> SharedLimit::limit_of(std::string_view key) const {
  const auto found = keys_.find(resource_of(key));
  return found == keys_.end() ? std::nullopt : std::optional(found->second.limit);
}

std::shared_ptr<SharedLimit::Ticket> SharedLimit::ask(std::string_view name, size_t limit) {
  auto ticket = std::make_shared<Ticket>(weak_from_this(), resource_of(name));
  Key& key = keys_[ticket->resource_];
  if (key.line.empty()) key.served_at = shard_.clock.steady();
  if (key.line.empty() || limit > key.limit) {
    key.look_at = {};
    key.full = false;
  }
  key.yields = key.yields || limit < key.limit;
  key.limit = limit;
  ticket->in_line_ = key.line.insert(key.line.end(), ticket.get());
  ticket->full_ = key.full;
  if (!key.full) wake();
  return ticket;
}

milliseconds SharedLimit::time_left(const Ticket& ticket) const {
  const auto left = keys_.at(ticket.resource_).free_at - shard_.clock.steady();
  return std::max(std::chrono::ceil<milliseconds>(left), milliseconds(0));
}

async<> SharedLimit::await_return(std::string resource) {
  const SteadyTime end = shard_.clock.steady() + kReturnWaitMax;
  const auto returns = [](const auto& entry) { return entry.second.rest.has_value(); };
  for (SteadyTime now = shard_.clock.steady(); now < end && failures_ == 0;
       now = shard_.clock.steady()) {
    const auto key = keys_.find(resource);
    if (key == keys_.end() || std::ranges::none_of(key->second.leases, returns)) break;
    co_await round_ended_.wait(shard_.clock, std::chrono::ceil<milliseconds>(end - now));
  }
}

SharedLimit::Counts SharedLimit::counts() const {
  Counts out{.keys = keys_.size()};
  for (const auto& [resource, key] : keys_) {
    out.permits += key.leases.size() - key.leases.count(kReservation);
    out.waiting += key.line.size();
  }
  return out;
}

void SharedLimit::wake() {
  if (std::exchange(working_, true)) return alarm_->ring();
  background_.tasks.spawn("throttle", work(shared_from_this()));
}

// A permit of concurrency goes straight to the next in line, unless another process needs it.
void SharedLimit::leave(Ticket& ticket) {
  if (!ticket.in_line_ && ticket.bucket_ == 0) return;
  Key& key = keys_.at(ticket.resource_);
  if (ticket.in_line_) {
    key.line.erase(*ticket.in_line_);
    if (key.line.empty()) wake();
    return;
  }
  Lease& lease = key.leases.at(ticket.bucket_);
  const bool lasts = shard_.clock.steady() < lease.asked + options_.lease / 2 && lease.token != 0;
  if (options_.period.count() == 0 && !key.line.empty() && !key.yields && lasts)
    return grant(key, ticket.bucket_);
  lease.rest = options_.period;
  if (options_.period.count() == 0) key.look_at = {};
  wake();
}

void SharedLimit::grant(Key& key, int64_t bucket) {
  Ticket& ticket = *key.line.front();
  key.line.pop_front();
  ticket.in_line_.reset();
  ticket.bucket_ = bucket;
  ticket.changed_.ring_all();
  key.served_at = shard_.clock.steady();
  if (const auto reserved = key.leases.find(kReservation); reserved != key.leases.end()) {
    reserved->second.rest = milliseconds(0);
    wake();
  }
}

void SharedLimit::found_full(Key& key) {
  if (std::exchange(key.full, true)) return;
  for (Ticket* const ticket : key.line) {
    ticket->full_ = true;
    ticket->changed_.ring_all();
  }
}

// Runs while this process waits for a permit or holds one, so a shutdown gives all of them back.
async<> SharedLimit::work(std::shared_ptr<SharedLimit> self) {
  // The message that has begun this task stands in line first.
  co_await self->shard_.clock.sleep(milliseconds(0));
  while (!self->keys_.empty()) {
    const Result<void> done = co_await self->round();
    self->round_ended_.ring_all();
    if (done) self->failures_ = 0;
    if (!done) {
      self->failed(done.error());
      co_await self->shard_.clock.sleep(kFailurePause);
    }
    const milliseconds pause = self->forget_idle_keys();
    if (!self->keys_.empty()) co_await self->alarm_->wait(pause);
  }
  self->working_ = false;
}

// All statements go in the order of the table's key, so that two processes cannot deadlock.
async<Result<void>> SharedLimit::round() {
  const SteadyTime now = shard_.clock.steady();
  Requests first, claims;
  for (auto& entry : keys_) {
    Key& key = entry.second;
    tend_leases(entry.first, key, first);
    if (key.line.empty() || now < key.look_at) continue;
    key.look_at = now + kFailurePause;
    first.push_back({{sql_.read, {entry.first}}, [this, &entry, &claims](const sql::Rows& rows) {
                       choose(entry.first, entry.second, rows, claims);
                     }});
  }
  Result<void> done = co_await run(std::move(first));
  if (done) done = co_await run(std::move(claims));
  if (!done || now < purge_at_) co_return done;
  purge_at_ = now + kPurgeEvery;
  Requests purge(1);
  purge[0].command = {sql_.purge, {"throttle:" + options_.name + "/", kPurgeEvery.count()}};
  co_return co_await run(std::move(purge));
}

async<Result<void>> SharedLimit::run(Requests requests) {
  // A frozen client would keep the locks of a transaction that takes several round trips.
  const size_t most = sql::Syntax::of(database_.dialect()).one_statement_per_trip ? 1 : 200;
  for (size_t begin = 0; begin < requests.size(); begin += most) {
    std::vector<sql::Command> commands;
    for (size_t i = begin; i < std::min(begin + most, requests.size()); ++i)
      commands.push_back(std::move(requests[i].command));
    Result<std::vector<sql::Rows>> answers = std::vector<sql::Rows>();
    if (commands.size() > 1) {
      answers = co_await sql::execute_lease(database_, std::move(commands));
    } else {
      Result<sql::Rows> one = co_await sql::run_lease(database_, std::move(commands[0]));
      if (!one) co_return one.error();
      answers->push_back(std::move(*one));
    }
    if (!answers) co_return answers.error();
    for (size_t i = 0; i < answers->size(); ++i)
      if (requests[begin + i].then) requests[begin + i].then((*answers)[i]);
  }
  co_return Result<void>();
}

void SharedLimit::tend_leases(const std::string& resource, Key& key, Requests& out) {
  const SteadyTime now = shard_.clock.steady();
  for (auto& entry : key.leases) {
    const int64_t bucket = entry.first;
    Lease& lease = entry.second;
    if (bucket == kReservation && key.line.empty()) lease.rest = milliseconds(0);
    if (!lease.rest && now < lease.asked + options_.lease / 3) continue;
    const milliseconds term = lease.rest.value_or(options_.lease);
    Request& request = out.emplace_back();
    request.command = {sql_.extend, {resource, bucket, owner_, lease.token, term.count()}};
    request.then = [this, &key, &lease, bucket, now,
                    ends = lease.rest.has_value()](const sql::Rows& rows) {
      lease.asked = now;
      if (rows.affected == 0 && !ends && std::exchange(lease.token, 0) != 0 &&
          bucket != kReservation)
        shard_.log.warn(
            options_.name,
            "a permit of the throttle has expired while its message was in progress, so "
            "the limit can be exceeded (raise `lease` above the longest pause or outage)");
      if (ends) key.leases.erase(bucket);
    };
  }
}

// From the rows of a key: adds the claims that can succeed, and sets the time of the next look.
void SharedLimit::choose(const std::string& resource, Key& key, const sql::Rows& rows,
                         Requests& claims) {
  const SteadyTime now = shard_.clock.steady();
  std::map<int64_t, bool> live;  // of each row
  size_t taken = 0;
  milliseconds first_end = options_.period;
  for (const List& row : rows.rows) {
    const int64_t bucket = integer(row[0]);
    live[bucket] = integer(row[1]) == 1 || key.leases.contains(bucket);
    if (!live[bucket] || bucket == kReservation) continue;
    ++taken;
    first_end = std::min(first_end, milliseconds(std::max<int64_t>(integer(row[2]), 1)));
  }
  const auto is_live = [&](int64_t bucket) {
    return key.leases.contains(bucket) || (live.contains(bucket) && live.at(bucket));
  };
  const bool reserved = is_live(kReservation) && !key.leases.contains(kReservation);
  key.yields = reserved || taken > key.limit;
  const size_t free = key.limit - std::min(key.limit, taken + (reserved ? 1 : 0));
  // Processes that look at the same time pick different rows.
  std::vector<int64_t> buckets;
  const size_t range = std::min(key.limit, rows.rows.size() + key.line.size() + 2);
  for (size_t i = 0, start = shard_.rng.next() % std::max<size_t>(range, 1);
       i < range && buckets.size() < std::min(free, key.line.size()); ++i)
    if (const auto bucket = static_cast<int64_t>((start + i) % range) + 1; !is_live(bucket))
      buckets.push_back(bucket);
  std::ranges::sort(buckets);
  for (const int64_t bucket : buckets)
    claims.push_back(claim(resource, key, bucket, live.contains(bucket)));
  key.look_at = now;
  if (!buckets.empty()) return;

  found_full(key);
  key.free_at = now + first_end;
  const auto waited = std::chrono::floor<milliseconds>(now - key.served_at);
  if (waited >= kReserveAfter && !is_live(kReservation) && !key.line.empty() && key.limit > 0)
    claims.push_back(claim(resource, key, kReservation, live.contains(kReservation)));
  milliseconds pause =
      std::max(std::clamp(waited / 20, kLookMin, kLookMax), milliseconds(keys_.size()));
  if (options_.period.count() > 0)
    pause = taken >= key.limit ? std::min(first_end, kRateLookMax) : std::min(first_end, pause);
  key.look_at += pause;
}

// Until it is won, the lease counts as given back: a claim can also work without an answer.
SharedLimit::Request SharedLimit::claim(const std::string& resource, Key& key, int64_t bucket,
                                        bool exists) {
  Lease& lease = key.leases[bucket] = {++tokens_, shard_.clock.steady(), milliseconds(0)};
  const milliseconds term =
      options_.lease + (bucket == kReservation ? milliseconds(0) : options_.period);
  return {
      {exists ? sql_.take : sql_.insert, {resource, bucket, owner_, lease.token, term.count()}},
      [this, &key, &lease, bucket](const sql::Rows& rows) {
        if (rows.affected == 0) {
          key.leases.erase(bucket);
        } else if (!key.line.empty() && shard_.clock.steady() < lease.asked + options_.lease / 2) {
          lease.rest.reset();
          if (bucket != kReservation) grant(key, bucket);
        }
      }};
}

// Without the database nobody knows how many permits are free, so no message passes.
void SharedLimit::failed(const Error& error) {
  if (++failures_ < kFailuresMax) return;
  const SteadyTime now = shard_.clock.steady();
  if (now >= warn_at_) {
    warn_at_ = now + kPurgeEvery;
    shard_.log.warn(options_.name, "the throttle cannot reach its permits: " + error.message());
  }
  for (auto& [resource, key] : keys_) {
    for (Ticket* const ticket : std::exchange(key.line, {})) {
      ticket->in_line_.reset();
      ticket->error_ = error;
      ticket->error_->what = "the throttle '" + options_.name + "' gets no permit: " + error.what;
      ticket->error_->blame = Blame::nobody;
      ticket->changed_.ring_all();
    }
    // These expire by themselves.
    std::erase_if(key.leases, [](const auto& entry) { return entry.second.rest.has_value(); });
  }
}

// Returns the time until the next round.
milliseconds SharedLimit::forget_idle_keys() {
  std::erase_if(keys_, [](const auto& entry) {
    return entry.second.line.empty() && entry.second.leases.empty();
  });
  const SteadyTime now = shard_.clock.steady();
  SteadyTime next = now + options_.lease;
  for (const auto& [resource, key] : keys_) {
    if (!key.line.empty()) next = std::min(next, key.look_at);
    for (const auto& [bucket, lease] : key.leases)
      next = std::min(next, lease.rest ? now : lease.asked + options_.lease / 3);
  }
  return std::max(std::chrono::ceil<milliseconds>(next - now), milliseconds(0));
}

}  // namespace drom::durable
