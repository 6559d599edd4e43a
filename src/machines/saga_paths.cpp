// The way of a saga through its tree of rules: choices, forks and joins, waits and reminders.
#include <algorithm>

#include "machines/saga_machine.hpp"

namespace drom::saga {
namespace {

bool begins_with_wait(const Rule& rule) {
  return rule.kind == Kind::event || rule.kind == Kind::reminder;
}

}  // namespace

void add_rule(std::vector<Rule>& rules, Rule rule) {
  if (rule.kind == Kind::step && rule.signals > 0) rule.kind = Kind::wait;
  size_t before = rules.empty() ? kNone : rules.size() - 1;
  while (before != kNone && before != rule.parent && rules[before].parent != rule.parent)
    before = rules[before].parent;
  if (before != kNone && before != rule.parent && rules[before].branch == rule.branch) {
    rules[before].next = rules.size();
  } else if (rule.parent != kNone) {
    std::vector<size_t>& branches = rules[rule.parent].branches;
    branches.resize(rule.branch + 1, kNone);
    branches[rule.branch] = rules.size();
  }
  rules.push_back(std::move(rule));
}

size_t loop_around(std::span<const Rule> rules, size_t rule) {
  size_t out = kNone;
  for (size_t at = rules[rule].parent; at != kNone; at = rules[at].parent)
    if (rules[at].kind == Kind::loop) out = at;
  return out;
}

std::optional<size_t> Machine::pending() const {
  for (const size_t step : s_.open)
    if (s_.entries[step].pending && forward() && is_due(step)) return step;
  return std::nullopt;
}

std::vector<size_t> Machine::awaited() const {
  std::vector<size_t> out;
  for (const size_t step : s_.open)
    if ((rule_of(step).signals > 0 && !s_.entries[step].pending && undecided(s_.status)) ||
        awaits_reply(step))
      out.push_back(step);
  if (s_.listener == kNone || open_wait() == kNone) return out;
  for (size_t i = 1; i <= rule_of(s_.listener).branches.size(); ++i) out.push_back(s_.listener + i);
  return out;
}

std::optional<size_t> Machine::expired() const {
  std::optional<size_t> out;
  for (const size_t step : s_.open) {
    const Entry& entry = s_.entries[step];
    const bool waits = (rule_of(step).kind == Kind::wait && !entry.pending) || awaits_reply(step);
    if (!waits || !is_due(step)) continue;
    if (!out || entry.alarm < s_.entries[*out].alarm) out = step;
  }
  return out;
}

bool Machine::is_overdue(size_t step) const {
  return is_due(rule_of(step).kind == Kind::event ? s_.entries[step].parent : step);
}

void Machine::begin() {
  if (rules_.empty()) return walk({{kNone, kNone, 0, kNone}});
  Work work;
  enter({0, kNone, 0, kNone}, work);
  listen();
  walk(std::move(work));
}

Machine::Cursor Machine::after(size_t step, size_t from) const {
  return {rule_of(step).next, s_.entries[step].parent, s_.entries[step].part, from};
}

// No recursion: a split can have thousands of items that make no call.
void Machine::walk(Work work) {
  for (; !work.empty(); work.pop_front()) {
    if (s_.ending == kNone)
      work.front().rule == kNone ? leave(work.front(), work) : enter(work.front(), work);
    if (s_.ending != kNone && work.size() == 1 && s_.open.empty()) finish_end(work);
  }
  settle();
}

void Machine::enter(const Cursor& at, Work& work) {
  const Rule& rule = rules_[at.rule];
  if (s_.listener != kNone && s_.entries[s_.listener].rule == at.rule)
    return reach_listener(at.from);
  const size_t step = add_entry({.rule = at.rule, .parent = at.parent, .part = at.part});
  Entry& entry = s_.entries[step];
  s_.sources.emplace_back(step, at.from);
  if (rule.kind == Kind::end) return begin_end(step);
  if (rule.kind == Kind::complete) {
    entry.mark = Mark::done;
    return work.push_back(to_end(step));
  }
  if (rule.kind == Kind::loop) {
    entry.outcome = 0;
    s_.loops[step] = {};
  }
  if (rule.kind == Kind::parallel) {
    entry.outcome = rule.branches.size();
    return fork(step, work);
  }
  if (rule.kind == Kind::step && !rule.acts) {
    entry.mark = Mark::done;
    return work.push_back(after(step, at.from));
  }
  s_.open.insert(step);
  if (rule.kind == Kind::event) {
    entry.alarm.reset();
  } else if (rule.kind == Kind::reminder) {
    entry.alarm = now_ + (at.part == 0 ? rule.timeout.value_or(rule.every) : rule.every);
  } else if (rule.kind == Kind::wait && !rule.computed) {
    begin_wait(step, rule.timeout, work);
  } else {
    entry.pending = rule.kind != Kind::step;
  }
}

void Machine::leave(const Cursor& at, Work& work) {
  if (at.parent == kNone) {
    s_.sources.emplace_back(kNone, at.from);
    return complete();
  }
  if (rule_of(at.parent).kind == Kind::loop) return end_round(at.parent, at.from);
  const auto found = s_.forks.find(at.parent);
  if (found == s_.forks.end()) return work.push_back(after(at.parent, at.from));
  --found->second.live;
  fork(at.parent, work);
}

// Begins as many branches as may run, or joins them. After the join the message is that of the fork.
void Machine::fork(size_t step, Work& work) {
  const Rule& rule = rule_of(step);
  State::Fork& fork = s_.forks[step];
  for (; fork.begun < s_.entries[step].outcome && std::cmp_less(fork.live, rule.count);
       ++fork.begun, ++fork.live)
    work.push_back(
        {rule.branches[rule.kind == Kind::split ? 0 : fork.begun], step, fork.begun, step});
  if (fork.live > 0) return;
  s_.forks.erase(step);
  close(step, Mark::done);
  work.push_back(after(step, step));
}

void Machine::begin_wait(size_t step, std::optional<milliseconds> timeout, Work& work) {
  Entry& entry = edit(step);
  entry.pending = false;
  entry.alarm = timeout ? std::optional(std::max(now_ + *timeout, milliseconds(0))) : std::nullopt;
  for (const size_t first : rule_of(step).branches) {
    if (first == kNone || !begins_with_wait(rules_[first])) continue;
    work.push_back(
        {first, step, rules_[first].kind == Kind::event ? rules_[first].branch : 0, step});
  }
}

void Machine::close(size_t step, Mark mark) {
  Entry& entry = edit(step);
  entry.mark = mark;
  entry.attempts = entry.crashes = 0;
  entry.doubt = entry.pending = false;
  entry.alarm = milliseconds(0);
  s_.open.erase(step);
}

// True if the entry of this rule tells whether a signal is late. Inside `top`, a wait has no such
// entry in a split or loop, so that of the block stands for it.
bool Machine::answers_signals(size_t rule, size_t top) const {
  const auto repeats = [this](size_t i) {
    return rules_[i].kind == Kind::split || rules_[i].kind == Kind::loop;
  };
  for (size_t at = rules_[rule].parent; at != top; at = rules_[at].parent)
    if (repeats(at)) return false;
  for (size_t i = rule + 1; repeats(rule) && is_inside(rules_, i, rule); ++i)
    if (rules_[i].signals > 0) return true;
  return rules_[rule].signals > 0;
}

// Ends a choice or a wait. The waits in its other branches get an entry that makes their signals
// late, except in a loop, where the next round can take them.
void Machine::take(size_t step, size_t branch) {
  close(step, Mark::done);
  edit(step).outcome = branch;
  const size_t own = s_.entries[step].rule;
  if (rules_[own].branches.empty()) return;
  for (const size_t other : std::set(s_.open))
    if (s_.entries[other].parent == step) close(other, Mark::skipped);
  if (loop_of(step) != kNone) return;
  size_t top = kNone;
  for (size_t i = own + 1; is_inside(rules_, i, own); ++i) {
    if (rules_[i].parent == own) top = i;
    const bool has_entry = top == i && rules_[i].kind == Kind::event;
    if (!has_entry && rules_[top].branch != branch && answers_signals(i, own))
      s_.entries.push_back({.mark = Mark::skipped, .rule = i, .parent = step});
  }
}

void Machine::go_on(size_t step) {
  const Rule& rule = rule_of(step);
  const Entry entry = s_.entries[step];
  s_.past_return = s_.past_return || rule.forward_only;
  if (rule.kind == Kind::wait) {
    take(step, kNone);
  } else if (rule.kind == Kind::result) {
    close(step, Mark::result);
  } else {
    close(step, entry.mark == Mark::refused ? Mark::refused : Mark::done);
  }
  if (rule.kind == Kind::event) take(entry.parent, rule.branch);
  if (rule.kind != Kind::reminder) return walk({after(step, step)});
  if (std::cmp_greater_equal(entry.part + 1, rule.count)) return settle();
  walk({{entry.rule, entry.parent, entry.part + 1, entry.parent}});
}

void Machine::wait_expired(size_t step) {
  const Rule& rule = rule_of(step);
  if (!rule.goes_on && cancel()) return;
  const auto found = std::ranges::find_if(rule.branches, [this](size_t first) {
    return first != kNone && !begins_with_wait(rules_[first]);
  });
  chose(step, found == rule.branches.end() ? kNone : rules_[*found].branch);
}

void Machine::chose(size_t step, size_t branch) {
  const std::vector<size_t>& branches = rule_of(step).branches;
  take(step, branch);
  walk({{branch < branches.size() ? branches[branch] : kNone, step, branch, step}});
}

void Machine::split_into(size_t step, size_t items) {
  Entry& entry = edit(step);
  entry.pending = false;
  entry.outcome = items;
  s_.open.erase(step);
  Work work;
  fork(step, work);
  walk(std::move(work));
}

void Machine::arm(size_t step, std::optional<milliseconds> timeout) {
  Work work;
  begin_wait(step, timeout, work);
  walk(std::move(work));
}

}  // namespace drom::saga
