#include "machines/breaker.hpp"

#include <algorithm>

namespace drom {
namespace {

void add(Breaker::Tally& sum, const Breaker::Tally& part, int64_t sign) {
  sum.calls += sign * part.calls;
  sum.failed += sign * part.failed;
  sum.slow += sign * part.slow;
}

}  // namespace

std::optional<Breaker::Ticket> Breaker::ask(SteadyTime now) {
  expire_half_open(now);
  if (state_ == State::open && now - since_ >= rules_.open_for) enter(State::half_open, now);
  if (state_ == State::open || state_ == State::forced_open) return std::nullopt;
  if (state_ == State::half_open) {
    if (probes_ == rules_.probes) {
      if (now - last_probe_ < rules_.probe_term) return std::nullopt;
      enter(State::half_open, now);
    }
    ++probes_;
    last_probe_ = now;
  }
  return Ticket{epoch_, now};
}

void Breaker::end(Ticket ticket, End how, SteadyTime now) {
  expire_half_open(now);
  if (ticket.epoch != epoch_ || state_ == State::forced_closed) return;
  if (how == End::ignored) {
    if (state_ == State::half_open) --probes_;
    return;
  }
  record({1, how == End::failed ? 1 : 0, now - ticket.began > rules_.slow_above ? 1 : 0}, now);
  judge(now);
}

void Breaker::enter(State state, SteadyTime now) {
  state_ = state;
  since_ = now;
  ++epoch_;
  probes_ = 0;
  slots_.clear();
  cause_ = tally_;
  tally_ = {};
  failed_in_row_ = 0;
}

Breaker::Tally Breaker::tally_at(SteadyTime now) const {
  Tally out = tally_;
  if (rules_.unit == BreakerRules::Unit::calls) return out;
  for (const Slot& slot : slots_)
    if (slot.position <= now.time_since_epoch() / std::chrono::seconds(1) - rules_.window)
      add(out, slot.tally, -1);
  return out;
}

int64_t Breaker::calls_to_judge() const {
  if (state_ == State::half_open)
    return rules_.every_probe_must_pass ? rules_.probes : std::min(rules_.calls_min, rules_.probes);
  return rules_.unit == BreakerRules::Unit::calls ? std::min(rules_.calls_min, rules_.window)
                                                  : rules_.calls_min;
}

milliseconds Breaker::time_left(SteadyTime now) const {
  if (state_ != State::open) return milliseconds(0);
  return std::max(milliseconds(0), std::chrono::ceil<milliseconds>(since_ + rules_.open_for - now));
}

void Breaker::expire_half_open(SteadyTime now) {
  if (state_ != State::half_open || rules_.half_open_max.count() == 0) return;
  if (now - since_ >= rules_.half_open_max) enter(State::open, since_ + rules_.half_open_max);
}

void Breaker::record(const Tally& call, SteadyTime now) {
  add(tally_, call, 1);
  if (state_ == State::half_open) return;
  failed_in_row_ = call.failed > 0 ? failed_in_row_ + 1 : 0;
  const int64_t position = rules_.unit == BreakerRules::Unit::calls
                               ? ++recorded_
                               : now.time_since_epoch() / std::chrono::seconds(1);
  if (slots_.empty() || slots_.back().position != position) slots_.push_back({position, {}});
  add(slots_.back().tally, call, 1);
  for (; slots_.front().position <= position - rules_.window; slots_.pop_front())
    add(tally_, slots_.front().tally, -1);
}

void Breaker::judge(SteadyTime now) {
  const bool probing = state_ == State::half_open;
  if (probing && rules_.every_probe_must_pass && tally_.failed > 0) return enter(State::open, now);
  if (failed_in_row_ > 0 && failed_in_row_ == rules_.failures_in_row) {
    tally_ = {failed_in_row_, failed_in_row_, 0};
    return enter(State::open, now);
  }
  if (tally_.calls < calls_to_judge()) return;
  const auto reaches = [this](int64_t part, double percent) {
    return static_cast<double>(part) * 100 >= percent * static_cast<double>(tally_.calls);
  };
  if (reaches(tally_.failed, rules_.failed_percent) || reaches(tally_.slow, rules_.slow_percent))
    return enter(State::open, now);
  if (probing) enter(State::closed, now);
}

}  // namespace drom
