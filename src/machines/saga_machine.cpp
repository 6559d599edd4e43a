// The calls of a saga: which are due, what their failure means, and the way back.
#include "machines/saga_machine.hpp"

#include <algorithm>

namespace drom::saga {
namespace {

constexpr milliseconds kAtOnce{0};

bool given_up(const Entry& entry) {
  return entry.mark == Mark::undo_failed || entry.mark == Mark::failed;
}

int64_t& tries(Entry& entry, Call call) { return entry.tries.at(static_cast<size_t>(call)); }

void forget_paths(State& state) {
  state.forks.clear();
  state.loops.clear();
  state.ending = state.listener = kNone;
}

}  // namespace

Entry& Machine::edit(size_t step) {
  if (step < s_.saved) s_.changed.insert(step);
  return s_.entries[step];
}

bool Machine::forward() const {
  return undecided(s_.status) || (s_.status == Status::completion_failed && !s_.open.empty());
}

bool Machine::is_due(size_t step) const {
  const std::optional<milliseconds>& alarm = s_.entries[step].alarm;
  return alarm && *alarm <= now_ && !parked(s_.status);
}

std::vector<Due> Machine::due() const {
  Call call = s_.status == Status::compensating ? Call::compensation : Call::completion;
  if (forward()) call = Call::action;
  std::vector<Due> out;
  for (const size_t step : s_.open)
    if (is_due(step) && (call != Call::action || rule_of(step).acts) && !awaits_reply(step))
      out.push_back({call, step});
  return out;
}

bool Machine::awaits_reply(size_t step) const {
  return s_.status == Status::compensating && s_.entries[step].pending && s_.open.contains(step);
}

bool Machine::moves() const {
  return undecided(s_.status) && std::ranges::any_of(s_.open, [this](size_t step) {
           return rule_of(step).kind == Kind::step && s_.entries[step].alarm;
         });
}

void Machine::await_reply(size_t step) {
  Entry& entry = edit(step);
  entry.pending = true;
  entry.crashes = 0;
  entry.alarm = now_ + *rule_of(step).timeout;
  settle();
}

void Machine::reply_missed(size_t step, bool refused, uint64_t dice) {
  const Due due{Call::compensation, step};
  edit(step).pending = false;
  if (!refused) return failed(due, {.temporary = true}, dice);
  ++tries(edit(step), due.call);
  give_up(due);
}

// An action of a parallel branch can end after the saga has turned back.
bool Machine::expects(Due due) const {
  if (due.call != Call::action) return s_.open.contains(due.step);
  const Entry& entry = s_.entries[due.step];
  return entry.mark == Mark::intended &&
         (forward() || (s_.status == Status::compensating && entry.tries[1] == 0));
}

bool Machine::can_cancel() const {
  // The outcome of a remote forward-only step is unknown. Once it is parked, an operator decides.
  return forward() && !s_.past_return && std::ranges::none_of(s_.open, [this](size_t step) {
           return rule_of(step).forward_only && !rule_of(step).local && !parked(s_.status);
         });
}

bool Machine::must_succeed(Due due) const {
  const Rule& rule = rule_of(due.step);
  if (due.call != Call::action) return true;
  return rule.kind == Kind::step && (s_.past_return || (rule.forward_only && !rule.local));
}

void Machine::restore() {
  s_.open.clear();
  forget_paths(s_);
  s_.past_return = false;
  if (s_.status == Status::compensating || s_.status == Status::completing) {
    point_below(kNone);
    return;
  }
  if (!undecided(s_.status) && s_.status != Status::completion_failed) return;
  std::set<std::pair<size_t, size_t>> live;
  for (size_t i = 0; i < s_.entries.size(); ++i) {
    const Entry& entry = s_.entries[i];
    const Rule& rule = rule_of(i);
    s_.past_return = s_.past_return || (rule.forward_only && entry.mark != Mark::intended);
    if (const auto fork = s_.forks.find(entry.parent); fork != s_.forks.end())
      fork->second.begun = std::max(fork->second.begun, entry.part + 1);
    if (const size_t loop = loop_of(entry.parent); loop != kNone)
      (s_.is_vacant(i) ? s_.loops[loop].vacant : s_.loops[loop].used).insert(i);
    if (rule.kind == Kind::loop && entry.outcome != kNone) s_.loops[i] = {};
    if (entry.mark != Mark::intended) continue;
    if (rule.kind == Kind::end) s_.ending = i;
    if (rule.kind == Kind::wait && entry.rule > 0 && rules_[entry.rule - 1].kind == Kind::end &&
        !entry.alarm)
      s_.listener = i;
    if (i == s_.ending || i == s_.listener || interrupts(i) ||
        (rule.kind == Kind::loop && !entry.pending))
      continue;
    if (!entry.pending && (rule.kind == Kind::parallel || rule.kind == Kind::split)) {
      s_.forks[i] = {};
      continue;
    }
    s_.open.insert(i);
    for (const Entry* at = &entry; at->parent != kNone; at = &s_.entries[at->parent])
      if (s_.forks.contains(at->parent) && live.emplace(at->parent, at->part).second)
        ++s_.forks[at->parent].live;
  }
  if (s_.ending != kNone) s_.forks.clear();
}

// A saga is parked only when no other branch has a call to make.
void Machine::settle() {
  if (s_.open.empty()) return;
  bool runs = false, stuck = false;
  std::optional<milliseconds> first;
  for (const size_t step : s_.open) {
    const Entry& entry = s_.entries[step];
    if (entry.pending || rule_of(step).kind == Kind::step) (entry.alarm ? runs : stuck) = true;
    if (entry.alarm) first = std::min(*entry.alarm, first.value_or(*entry.alarm));
  }
  s_.pause = first ? std::optional(std::max(*first - now_, kAtOnce)) : std::nullopt;
  if (!forward()) return;
  s_.status = runs ? Status::running : Status::waiting;
  if (runs || !stuck) return;
  s_.status = Status::completion_failed;
  s_.pause.reset();
}

void Machine::succeeded(Due due) {
  if (due.call == Call::action && !forward()) {
    edit(due.step).mark = Mark::done;
    return;
  }
  if (due.call != Call::action || rule_of(due.step).acts) ++tries(edit(due.step), due.call);
  if (due.call == Call::action) return go_on(due.step);
  Entry& entry = edit(due.step);
  entry.mark = due.call == Call::compensation ? Mark::undone : Mark::completed;
  entry.pending = false;
  entry.crashes = 0;
  turn(s_.status, due.step);
}

void Machine::failed(Due due, const Failure& failure, uint64_t dice) {
  Entry& entry = edit(due.step);
  if (due.call != Call::action || forward()) {
    ++tries(entry, due.call);
    if (failure.counts) ++entry.attempts;
  }
  entry.crashes = 0;
  if (due.call == Call::action) return action_failed(due.step, failure, dice);
  if (!spent(entry, failure)) return pause(due, failure, dice);
  give_up(due);
}

bool Machine::spent(const Entry& entry, const Failure& failure) const {
  return failure.counts && !failure.spared && entry.attempts >= policy_.attempts_max;
}

void Machine::give_up(Due due) {
  Entry& entry = edit(due.step);
  if (due.call != Call::action) {
    entry.mark = due.call == Call::compensation ? Mark::undo_failed : Mark::failed;
    return turn(s_.status, due.step);
  }
  if (rule_of(due.step).kind == Kind::reminder) {
    entry.mark = Mark::refused;
    return go_on(due.step);
  }
  entry.alarm.reset();
  settle();
}

void Machine::action_failed(size_t step, const Failure& failure, uint64_t dice) {
  Entry& entry = edit(step);
  const Rule& rule = rule_of(step);
  const Due due{Call::action, step};
  // A compensation is safer than trust in the target's keys, where there can be one.
  const bool settled = rule.forward_only && failure.settled;
  entry.doubt = !rule.local && !settled && (entry.doubt || !failure.no_effect);
  if (forward() && failure.parks) return give_up(due);
  const bool unsettled = rule.forward_only && !rule.local && (failure.temporary || entry.doubt);
  if (forward() && rule.kind == Kind::step && (s_.past_return || unsettled))
    return spent(entry, failure) ? give_up(due) : pause(due, failure, dice);
  if (forward() && failure.temporary && rule.attempts_max > 1 && entry.attempts < rule.attempts_max)
    return pause(due, failure, dice);
  if (rule.kind == Kind::reminder) return give_up(due);
  if (!entry.doubt && (rule.local || rule.single_call || rule.forward_only))
    entry.mark = Mark::refused;
  if (forward()) return turn_back(step);
  turn(s_.status, *s_.open.begin() + 1);
}

void Machine::undecidable(size_t step, bool parks) {
  if (parks || !can_cancel()) return give_up({Call::action, step});
  edit(step).mark = Mark::refused;
  turn_back(step);
}

void Machine::rejected(size_t step) {
  if (!can_cancel()) return give_up({Call::action, step});
  close(step, Mark::rejected);
  turn_back(step);
}

void Machine::interrupted() {
  for (const Due due : this->due()) {
    Entry& entry = edit(due.step);
    ++tries(entry, due.call);
    entry.crashes = 0;
    entry.doubt = entry.doubt || due.call == Call::action;
  }
}

AfterCrashes Machine::crashed() {
  std::vector<std::pair<Due, int64_t>> calls;
  for (const Due due : this->due()) calls.emplace_back(due, s_.entries[due.step].crashes + 1);
  interrupted();
  int64_t most = 0;
  for (const auto& [due, crashes] : calls) {
    most = std::max(most, crashes);
    if (judge_crashes(crashes) == AfterCrashes::set_aside) {
      give_up(due);
    } else {
      edit(due.step).crashes = crashes;
    }
  }
  return calls.empty() ? AfterCrashes::run : judge_crashes(most);
}

bool Machine::cancel() {
  if (!can_cancel()) return false;
  turn_back(kNone);
  return true;
}

void Machine::turn_back(size_t culprit) {
  for (const size_t step : s_.open) {
    const Rule& rule = rule_of(step);
    const bool stored = s_.is_stored(step);
    const bool under_way = stored && claimed_ && step != culprit && rule.acts && is_due(step);
    Entry& entry = edit(step);
    if (under_way) ++tries(entry, Call::action);
    entry.attempts = entry.crashes = 0;
    entry.alarm = kAtOnce;
    if (entry.mark != Mark::intended || !rule.acts) continue;
    // A local action that is under way fails at the version check.
    if (rule.local || !stored) entry.mark = Mark::refused;
    if (rule.kind == Kind::reminder) entry.mark = Mark::skipped;
  }
  turn(Status::compensating);
}

bool Machine::retry() {
  if (!parked(s_.status)) return false;
  if (forward()) {
    for (const size_t step : s_.open) {
      const Entry& entry = s_.entries[step];
      if (entry.alarm || (!entry.pending && rule_of(step).kind != Kind::step)) continue;
      edit(step).attempts = 0;
      edit(step).alarm = kAtOnce;
    }
    settle();
    return true;
  }
  for (size_t step = 0; step < s_.entries.size(); ++step) {
    if (!given_up(s_.entries[step])) continue;
    Entry& entry = edit(step);
    entry.mark = Mark::done;
    entry.attempts = entry.crashes = 0;
  }
  turn(s_.status == Status::compensation_failed ? Status::compensating : Status::completing);
  return true;
}

bool Machine::hurry() {
  if (claimed_ || parked(s_.status)) return false;
  const Call call = s_.status == Status::compensating ? Call::compensation : Call::completion;
  bool any = false;
  for (const size_t step : s_.open) {
    const Entry& entry = s_.entries[step];
    const bool pauses = rule_of(step).kind == Kind::step && entry.alarm > now_;
    const int64_t tried = entry.tries.at(static_cast<size_t>(forward() ? Call::action : call));
    if (!entry.alarm || (!pauses && tried == 0 && entry.attempts == 0)) continue;
    if (awaits_reply(step)) edit(step).pending = false;
    edit(step).alarm = kAtOnce;
    any = true;
  }
  if (any) settle();
  return any;
}

bool Machine::abandon() {
  if (ended(s_.status)) return false;
  rest(Status::abandoned);
  return true;
}

// The backoff does not grow during an outage, so the saga goes on soon after its end. It does for a
// saga with several open entries, which no site holds back.
void Machine::pause(Due due, const Failure& failure, uint64_t dice) {
  Entry& entry = edit(due.step);
  const Backoff& backoff = policy_.backoff;
  milliseconds delay = failure.delay.value_or(
      backoff.capped(failure.retry_after).value_or(kAtOnce) +
      backoff.delay(failure.counts ? static_cast<int>(entry.attempts) : 1, dice));
  const auto failures = static_cast<int>(std::min<int64_t>(tries(entry, due.call), 64));
  if (!failure.counts && s_.open.size() > 1) delay = std::max(delay, backoff.delay(failures, dice));
  entry.alarm = now_ + delay;
  settle();
}

// Goes on with the last entry before `below` that has such a call.
void Machine::turn(Status status, size_t below) {
  const bool stops =
      policy_.stops && below < s_.entries.size() && s_.entries[below].mark == Mark::undo_failed;
  s_.status = status;
  forget_paths(s_);
  s_.pause = kAtOnce;
  if (!stops && point_below(below)) {
    if (const size_t step = *s_.open.begin(); s_.entries[step].alarm != kAtOnce)
      edit(step).alarm = kAtOnce;
    return;
  }
  const bool back = status == Status::compensating;
  if (std::ranges::any_of(s_.entries, given_up))
    return rest(back ? Status::compensation_failed : Status::completion_failed);
  rest(back ? Status::compensated : Status::completed);
}

bool Machine::point_below(size_t below) {
  const bool back = s_.status == Status::compensating;
  s_.open.clear();
  for (size_t i = std::min(below, s_.entries.size()); i-- > 0 && s_.open.empty();)
    if (s_.entries[i].mark <= Mark::done && (back ? rule_of(i).undoes : rule_of(i).completes))
      s_.open.insert(i);
  return !s_.open.empty();
}

void Machine::rest(Status status) {
  s_.status = status;
  s_.pause = std::nullopt;
  s_.open.clear();
  forget_paths(s_);
}

}  // namespace drom::saga
