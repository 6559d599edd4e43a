// Which rows of a LogRelay go to the route next, and in which order their outcomes count.
#include <algorithm>

#include "outbox/machine/log_relay.hpp"

namespace drom {
namespace {

constexpr milliseconds kDenialPause{1000};
constexpr milliseconds kDenialWaitMax{20'000};
constexpr milliseconds kDenialsApart{60'000};  // a later denial begins a new wait

}  // namespace

bool LogRelay::may_hand_out(SteadyTime now) const {
  if (stopping_ || !leads(now) || target_.paused(now)) return false;
  return target_.room(out_) > 0 && window_.room(out_, now) > 0;
}

void LogRelay::take(size_t max, SteadyTime now, LogEffects& out) {
  if (!may_hand_out(now)) return;
  max = std::min({max, target_.room(out_), window_.room(out_, now)});
  out.rows.reserve(std::min(max, entries_.size()));
  // Limit the rows per key, so that a hot key cannot fill the window and block the others.
  const size_t key_max = policy_.in_log_order ? 1 : std::max<size_t>(1, max / 4);
  const auto hand_out = [&](uint64_t seq) {
    Entry& e = *entry(seq);
    e.state = State::out;
    ++out_;
    window_.went(e.bytes);
    out.rows.push_back({seq, e.row});  // copied because the row can be released
  };
  while (!ready_.empty() && out.rows.size() < max) {
    const auto [first, key] = *ready_.begin();
    ready_.erase(ready_.begin());
    if (!key) {
      if (!hold_expired(*entry(first), now)) hand_out(first);
      continue;
    }
    Key& k = key->second;
    for (size_t n = 0; n < key_max && !k.waiting.empty() && out.rows.size() < max;) {
      const uint64_t seq = k.waiting.front();
      k.waiting.pop_front();
      if (hold_expired(*entry(seq), now)) continue;
      hand_out(seq);
      if (policy_.in_log_order) k.flying.push_back(seq);
      ++k.out;
      ++n;
    }
    if (!k.waiting.empty() && may_start(k)) ready_.emplace(k.waiting.front(), key);
  }
  if (!std::ranges::is_sorted(out.rows, {}, &LogHandOut::seq))
    std::ranges::sort(out.rows, {}, &LogHandOut::seq);
  if (!out.rows.empty()) target_.went(out.rows.size());
}

void LogRelay::on(logs::Retried row, SteadyTime) {
  if (Entry* const e = entry(row.seq)) e->retried = true;
}

// Held rows return key by key, so those of a topic that is being created would lose their order.
// The wait is short, because it slows down all other rows.
bool LogRelay::waits_in_place(const relay::Settled& failure, SteadyTime now) {
  if (!policy_.in_log_order || failure.kind != ErrorKind::denied || failure.destination)
    return false;
  if (!denials_ || now - denials_->last > kDenialsApart) denials_ = Denials{now, now};
  denials_->last = now;
  if (now - denials_->first >= kDenialWaitMax) return false;
  target_.pause(kDenialPause, now);
  return true;
}

// A row is done only when the earlier ones of its key are. The last that the target gets of a key
// is then always its latest row.
void LogRelay::settle_in_order(relay::Settled settled, SteadyTime now) {
  const auto seq = static_cast<uint64_t>(settled.id);
  Entry* e = entry(seq);
  if (!e || e->state != State::out) return;
  if (e->row.key.empty()) return settle(std::move(settled), now);
  Key& key = keys_.at(e->row.key);
  if (key.flying.front() != seq) {
    e->outcome = std::make_unique<relay::Settled>(std::move(settled));
    return;
  }
  while (true) {
    key.flying.pop_front();
    if (key.repeats) settled.fate = relay::Fate::released;
    const bool overtaken = std::exchange(e->retried, false) || settled.fate != relay::Fate::done;
    if (overtaken && !key.waiting.empty()) ready_.erase(key.waiting.front());
    const bool last = key.flying.empty();
    settle(std::move(settled), now);
    if (last) return;  // the key can be gone
    key.repeats = overtaken;
    e = entry(key.flying.front());
    if (!e->outcome) return;
    settled = std::move(*std::exchange(e->outcome, nullptr));
  }
}

}  // namespace drom
