#include "outbox/machine/outbox_relay.hpp"

#include <algorithm>

#include "drom/base/assert.hpp"

namespace drom {
namespace {

constexpr milliseconds kPurgeEvery{60'000};
constexpr milliseconds kLongPause{1000};
constexpr std::string_view kOneKey = "*";  // the key of every row under total ordering

constexpr milliseconds kLifetime = std::chrono::hours(100 * 365 * 24);

// A few keys send little at once, and the rows of other keys would wait behind their backlog.
bool has_many_keys(const std::vector<RelayRow>& rows) {
  const size_t sample = std::min<size_t>(rows.size(), 256);
  std::unordered_set<std::string_view> keys;
  size_t distinct = 0;
  for (size_t i = 0; i < sample; ++i)
    if (rows[i].key.empty() || keys.insert(rows[i].key).second) ++distinct;
  return distinct * 4 >= sample;
}

}  // namespace

SteadyTime expiry(SteadyTime now, std::optional<milliseconds> expires_in) {
  if (!expires_in || *expires_in > kLifetime) return SteadyTime::max();
  return now + std::max(*expires_in, milliseconds(0));
}

OutboxRelay::OutboxRelay(RelayPolicy policy)
    : policy_(policy),
      lease_(policy.lease, policy.ordering == Ordering::total),
      window_(policy.window),
      idle_(policy.poll_min),
      target_(policy.pause) {}

RelayEffects OutboxRelay::step(RelayEvent event, SteadyTime now) {
  RelayEffects out;
  std::visit([&](auto& e) { on(std::move(e), now, out); }, event);
  plan(now, out);
  out.ready = may_hand_out(now) && any_free();
  out.wake_at = next_wake(now);
  return out;
}

void OutboxRelay::on(relay::Woken, SteadyTime now, RelayEffects&) {
  news_ = true;
  idle_ = policy_.poll_min;
  next_read_at_ = now;
}

bool OutboxRelay::may_hand_out(SteadyTime now) const {
  if (stopping_ || !lease_.valid(now) || !holds_enough() || target_.paused(now)) return false;
  return room(now) > 0;
}

size_t OutboxRelay::room(SteadyTime now) const {
  return std::min(target_.room(in_flight_.size()), window_.room(in_flight_.size(), now));
}

// Total ordering requires all buckets.
bool OutboxRelay::holds_enough() const {
  return policy_.ordering != Ordering::total || lease_.held() == kLeaseBuckets;
}

void OutboxRelay::add_to_buffer(RelayRow row, SteadyTime now) {
  if (policy_.ordering == Ordering::none) row.key.clear();
  if (policy_.ordering == Ordering::total) row.key = kOneKey;
  row.expires_at = expiry(now, row.expires_in);
  if (room_.size() > 0) room_.remove(row.id);
  buffer_.push_back(std::move(row));
}

void OutboxRelay::give_up_expired(RelayRow row, SteadyTime now) {
  const std::optional<int64_t> token = lease_.token(row.bucket);
  DROM_ASSERT(token);
  FailedMark mark;
  mark.id = row.id;
  mark.bucket = row.bucket;
  mark.token = *token;
  mark.to = FailedMark::To::dead;
  mark.attempts = row.attempts;
  mark.error = "expired before it was sent";
  mark.key = std::move(row.key);
  mark.name = std::move(row.name);
  mark.fingerprint = row.fingerprint;
  mark.traits = row.traits;
  ++load_[static_cast<size_t>(row.bucket)];
  add_mark(std::move(mark), now);
}

// Must be true only if a Take returns a row, or the driver would spin.
bool OutboxRelay::any_free() const {
  return std::ranges::any_of(buffer_, [this](const RelayRow& row) {
    return row.key.empty() || !keys_in_flight_.contains(row.key);
  });
}

void OutboxRelay::on(relay::Take take, SteadyTime now, RelayEffects& out) {
  if (!may_hand_out(now)) return;
  size_t max = std::min(take.max, room(now));
  if (policy_.ordering == Ordering::total) max = 1;
  // Limit the rows per key, so that a hot key cannot fill the window and block the others.
  key_max_ = std::max<size_t>(1, max / 4);
  ++takes_;
  out.rows.reserve(std::min(max, buffer_.size()));
  std::deque<RelayRow> kept;
  const bool had_rows = !buffer_.empty();
  while (!buffer_.empty() && out.rows.size() < max) {
    RelayRow row = std::move(buffer_.front());
    buffer_.pop_front();
    if (!row.key.empty()) {
      const auto busy = keys_in_flight_.find(row.key);
      if (busy != keys_in_flight_.end() &&
          (busy->second.take != takes_ || busy->second.rows >= key_max_)) {
        kept.push_back(std::move(row));
        continue;
      }
    }
    if (in_flight_.contains(row.id)) {  // ids can come again; a later read has it
      undone_.insert(row.key);
      drop_undone();
      read_around_ = true;
      continue;
    }
    if (row.expires_at <= now) {
      give_up_expired(std::move(row), now);
      continue;
    }
    if (!row.key.empty())
      ++keys_in_flight_.try_emplace(row.key, BusyKey{0, takes_, now}).first->second.rows;
    const std::optional<int64_t> token = lease_.token(row.bucket);
    DROM_ASSERT(token);
    const size_t bytes = bytes_in(row.columns);
    window_.went(bytes);
    in_flight_.emplace(row.id, InFlight{row.bucket, *token, row.attempts, row.age, row.key,
                                        std::move(row.name), row.fingerprint, row.traits, bytes});
    ++load_[static_cast<size_t>(row.bucket)];
    out.rows.push_back(std::move(row));
  }
  while (!kept.empty()) {
    buffer_.push_front(std::move(kept.back()));
    kept.pop_back();
  }
  if (buffer_.empty() && had_rows) emptied_at_ = now;
  if (out.rows.empty()) return;
  target_.went(out.rows.size());
  taken_at_ = now;
}

// An ordinary read needs an empty buffer. So rows that wait for a slow send of their key are dropped
// at this time, or they would keep all other keys waiting. They are read again when it is free.
SteadyTime OutboxRelay::stalls_at() const {
  const bool waits = policy_.ordering == Ordering::key && !buffer_.empty() && !in_flight_.empty();
  return waits ? taken_at_ + kStall : SteadyTime::max();
}

void OutboxRelay::on(relay::SettledAll settled, SteadyTime now, RelayEffects&) {
  for (relay::Settled& row : settled.rows) settle(std::move(row), now);
  drop_undone();
}

void OutboxRelay::settle(relay::Settled settled, SteadyTime now) {
  const auto at = in_flight_.find(settled.id);
  if (at == in_flight_.end()) return;
  InFlight row = std::move(at->second);
  in_flight_.erase(at);
  window_.returned(row.bytes);
  if (!row.key.empty()) {
    const auto key = keys_in_flight_.find(row.key);
    if (--key->second.rows == 0) keys_in_flight_.erase(key);
  }
  // Keys that the last read left out may have rows again.
  if (read_around_) next_read_at_ = std::min(next_read_at_, now + policy_.mark_delay);
  const bool ours = lease_.owns(row.bucket, row.token);
  if (!ours || settled.fate != relay::Fate::done) undone_.insert(row.key);
  if (!ours) {
    leave_bucket(row.bucket, now);
    return;
  }
  switch (settled.fate) {
    case relay::Fate::done:
      if (sent_.empty() && failed_.empty()) marks_since_ = now;
      sent_.push_back(
          {settled.id, row.bucket, row.token, std::move(row.name), row.fingerprint, row.traits});
      target_.sent(now);
      window_.sent(now);
      return;
    case relay::Fate::released: {
      leave_bucket(row.bucket, now);
      const bool after_failure = std::ranges::any_of(
          failed_, [&](const FailedMark& mark) { return !row.key.empty() && mark.key == row.key; });
      // Released for an unknown reason: pause to avoid redelivering it in a tight loop.
      if (!after_failure && !stopping_) target_.pause(slow_poll(policy_.poll_max), now);
      return;
    }
    case relay::Fate::failed: fail(std::move(settled), std::move(row), now); return;
  }
}

void OutboxRelay::fail(relay::Settled settled, InFlight row, SteadyTime now) {
  const bool probe = !target_.paused(now);
  settled.holds_key = policy_.ordering == Ordering::total ||
                      (policy_.ordering == Ordering::key && settled.holds_key && !row.key.empty());
  RowVerdict verdict = judge(settled, row.attempts, row.age, policy_, target_, now);
  if (settled.unreachable()) {
    // All rows pause. Only the probes of a lasting outage are marked, so that the table shows why.
    if (!probe || !target_.paused(now + kLongPause)) {
      leave_bucket(row.bucket, now);
      return;
    }
    verdict.delay = {};
  }
  if (verdict.awaits)
    verdict.delay = room_.delay(*verdict.awaits, now);
  else if (verdict.next == RowVerdict::Next::retry)
    last_retry_at_ = std::max(last_retry_at_.value_or(now), now + verdict.delay);
  FailedMark mark;
  mark.id = settled.id;
  mark.bucket = row.bucket;
  mark.token = row.token;
  mark.to = verdict.next;
  mark.denied = !verdict.counts;
  mark.attempts = row.attempts + (verdict.counts ? 1 : 0);
  mark.delay = verdict.delay;
  mark.error = std::move(settled.error);
  mark.event = std::move(settled.event);
  mark.key = std::move(row.key);
  mark.name = std::move(row.name);
  mark.fingerprint = row.fingerprint;
  mark.traits = row.traits;
  mark.awaits = std::move(verdict.awaits);
  add_mark(std::move(mark), now);
}

void OutboxRelay::add_mark(FailedMark mark, SteadyTime now) {
  if (sent_.empty() && failed_.empty()) marks_since_ = now;
  failed_.push_back(std::move(mark));
}

// The same mark without a delay makes a waiting row due. No read may run meanwhile: the row's next
// outcome could share a statement with this mark.
void OutboxRelay::call_waiting(SteadyTime now) {
  for (FailedMark& mark : room_.call(now)) {
    if (stopping_ || !lease_.owns(mark.bucket, mark.token) || !lease_.serves(mark.bucket)) {
      mark.awaits->arrived();  // another row is called in its place
      continue;
    }
    mark.delay = {};
    ++load_[static_cast<size_t>(mark.bucket)];
    add_mark(std::move(mark), now);
  }
}

bool OutboxRelay::denied() const {
  const bool some = !in_flight_.empty() || !buffer_.empty() || last_retry_at_.has_value();
  return some && lease_.held() > 0 && target_.denies_all();
}

void OutboxRelay::leave_bucket(int bucket, SteadyTime now) {
  int& load = load_[static_cast<size_t>(bucket)];
  DROM_ASSERT(load > 0);
  if (--load == 0 && lease_.draining(bucket)) lease_.drained(now);
}

void OutboxRelay::drop_undone() {
  if (undone_.empty()) return;
  undone_.erase("");
  std::erase_if(buffer_, [&](const RelayRow& row) { return undone_.contains(row.key); });
  if (under_way_.read && under_way_.read->bytes > 0) dropped_.merge(undone_);
  undone_.clear();
}

void OutboxRelay::on(LeaseAnswer answer, SteadyTime now, RelayEffects&) {
  DROM_ASSERT(trip_ == Trip::lease || trip_ == Trip::release);
  const bool leaving = trip_ == Trip::release;
  trip_ = Trip::none;
  if (!answer.ok) {
    database_failed(now);
    return;
  }
  database_failures_ = 0;
  if (leaving) {
    lease_.clear();
    released_ = true;
    return;
  }
  const int before = lease_.held();
  for (const int bucket : lease_.granted(answer, now)) forget_bucket(bucket);
  if (lease_.held() > before) next_read_at_ = now;
}

// The bucket has a new owner. Drop local state: every owner starts from the database.
void OutboxRelay::forget_bucket(int bucket) {
  std::erase_if(buffer_, [&](const RelayRow& row) { return row.bucket == bucket; });
  const size_t marks =
      std::erase_if(sent_, [&](const SentMark& mark) { return mark.bucket == bucket; }) +
      std::erase_if(failed_, [&](const FailedMark& mark) { return mark.bucket == bucket; });
  load_[static_cast<size_t>(bucket)] -= static_cast<int>(marks);
}

void OutboxRelay::on(relay::DataAnswer answer, SteadyTime now, RelayEffects&) {
  DROM_ASSERT(trip_ == Trip::data);
  trip_ = Trip::none;
  DataTrip trip = std::move(under_way_);
  under_way_ = DataTrip();
  if (!answer.ok) {
    // It is unknown whether the marks were stored. Marking is idempotent, so repeat them.
    sent_.insert(sent_.begin(), trip.sent.begin(), trip.sent.end());
    failed_.insert(failed_.begin(), std::make_move_iterator(trip.failed.begin()),
                   std::make_move_iterator(trip.failed.end()));
    database_failed(now);
    return;
  }
  database_failures_ = 0;
  for (const SentMark& mark : trip.sent) leave_bucket(mark.bucket, now);
  for (const FailedMark& mark : trip.failed) {
    leave_bucket(mark.bucket, now);
    if (mark.to == FailedMark::To::retry) retry_at_ = std::min(retry_at_, now + mark.delay);
    if (mark.awaits && mark.delay.count() > 0) room_.add(mark.awaits, mark.id, mark, now);
  }
  if (answer.refused > 0 || answer.went_back) lease_.check(now);
  if (trip.purge > 0) purge_at_ = now + (answer.purge_on ? policy_.purge_again : kPurgeEvery);
  if (!trip.read) return;

  const bool found = !answer.rows.empty();
  take_rows(std::move(answer.rows), *trip.read, now);
  if (found || news_ || trip.read->bytes > 0) {
    idle_ = policy_.poll_min;
    next_read_at_ = now;
  } else if (untried_) {
    next_read_at_ = now;  // those that have failed may be due
  } else {
    // The margin covers the delay of the mark and the database's clock.
    if (last_retry_at_ && now > *last_retry_at_ + policy_.lease) last_retry_at_.reset();
    next_read_at_ = now + idle_;
    idle_ = Backoff{policy_.poll_min, 2, policy_.poll_max}.after(idle_);
  }
}

void OutboxRelay::take_rows(std::vector<RelayRow> rows, const ReadRequest& read, SteadyTime now) {
  size_t bytes = 0;
  for (const RelayRow& row : rows) bytes += bytes_in(row.columns);
  const bool full = rows.size() >= read.max || bytes * 2 >= policy_.ahead_bytes;
  const bool flows = full && policy_.ahead_max > 0 && policy_.ordering != Ordering::total &&
                     (policy_.ordering == Ordering::none || has_many_keys(rows));
  backlog_ = flows ? rows.size() : 0;
  for (RelayRow& row : rows)
    if (lease_.serves(row.bucket) && !stopping_ && !dropped_.contains(row.key))
      add_to_buffer(std::move(row), now);
}

void OutboxRelay::on(relay::Stop, SteadyTime, RelayEffects&) {
  stopping_ = true;
  buffer_.clear();
}

void OutboxRelay::on(relay::Abandon, SteadyTime now, RelayEffects&) {
  for (const auto& [id, row] : in_flight_) leave_bucket(row.bucket, now);
  in_flight_.clear();
  keys_in_flight_.clear();
  window_.all_returned();
}

void OutboxRelay::database_failed(SteadyTime now) {
  database_retry_at_ = now + kDatabaseRetry.delay(++database_failures_, 0);
}

bool OutboxRelay::marks_due(SteadyTime now) const {
  const size_t marks = sent_.size() + failed_.size();
  if (marks == 0) return false;
  const bool no_company = in_flight_.empty() && buffer_.empty();
  return no_company || marks >= policy_.mark_max || now >= marks_since_ + policy_.mark_delay;
}

void OutboxRelay::start_data(DataTrip trip, SteadyTime now, RelayEffects& out) {
  trip.sent = std::move(sent_);
  trip.failed = std::move(failed_);
  sent_.clear();
  failed_.clear();
  if (trip.read) {
    read_around_ = !in_flight_.empty();
    news_ = false;
    if (now >= retry_at_ && !untried_) retry_at_ = SteadyTime::max();
    dropped_.clear();
    under_way_.read.emplace();
    under_way_.read->max = trip.read->max;
    under_way_.read->bytes = trip.read->bytes;
  }
  under_way_.sent = trip.sent;
  under_way_.failed = trip.failed;
  under_way_.purge = trip.purge;
  trip_ = Trip::data;
  out.trip = std::move(trip);
}

bool OutboxRelay::release_due() const {
  return stopping_ && in_flight_.empty() && sent_.empty() && failed_.empty();
}

void OutboxRelay::plan(SteadyTime now, RelayEffects& out) {
  if (released_) out.finished = true;
  if (now >= stalls_at() && !any_free()) {
    for (const RelayRow& row : buffer_) undone_.insert(row.key);
    drop_undone();
  }
  if (trip_ != Trip::none || released_ || now < database_retry_at_) return;
  if (release_due()) {
    trip_ = Trip::release;
    out.trip = ReleaseTrip();
    return;
  }
  if (now >= lease_.due()) {
    LeaseRequest request = lease_.request(load_);
    std::erase_if(buffer_, [&](const RelayRow& row) { return !lease_.serves(row.bucket); });
    if (stopping_) request.claim = 0;
    trip_ = Trip::lease;
    out.trip = std::move(request);
    return;
  }
  call_waiting(now);
  const bool ahead = lease_.valid(now) && reads_ahead(now);
  const bool read = ahead || (lease_.valid(now) && now >= read_due());
  if (read || marks_due(now)) {
    DataTrip trip;
    if (read) trip.read = ahead ? read_ahead(now) : read_request(now);
    start_data(std::move(trip), now, out);
    return;
  }
  if (policy_.purge_max > 0 && !stopping_ && now >= purge_at_ && lease_.valid(now) &&
      lease_.serves(0)) {
    DataTrip trip;
    trip.purge = policy_.purge_max;
    start_data(std::move(trip), now, out);
  }
}

SteadyTime OutboxRelay::next_wake(SteadyTime now) const {
  SteadyTime at = SteadyTime::max();
  if (!buffer_.empty() && target_.paused(now)) at = target_.paused_until();
  if (now < stalls_at()) at = std::min(at, stalls_at());
  if (trip_ != Trip::none || released_) return at;  // the answer is the next event
  SteadyTime work = release_due() ? now : std::min(lease_.due(), room_.next_call());
  if (!sent_.empty() || !failed_.empty()) work = std::min(work, marks_since_ + policy_.mark_delay);
  if (lease_.valid(now)) work = std::min(work, read_due());
  if (policy_.purge_max > 0 && lease_.valid(now) && lease_.serves(0) && !stopping_)
    work = std::min(work, purge_at_);
  return std::min(at, std::max(work, database_retry_at_));
}

}  // namespace drom
