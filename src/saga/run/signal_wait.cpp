#include "saga/run/signal_wait.hpp"

#include "saga/plan/plan_specs.hpp"
#include "saga/run/ownership.hpp"

namespace drom::saga {

SignalWait::SignalWait(const Definition* saga, std::string event)
    : saga_(saga), event_(std::move(event)) {
  const size_t rule = saga ? saga->find(rule_name(event_)) : kNone;
  const size_t answered = saga ? saga->find_answered(rule_name(event_)) : kNone;
  const auto fits = [this](size_t i) {
    return i != kNone && std::cmp_equal(std::ranges::count(event_, '['), saga_->splits_around(i));
  };
  if (fits(rule) && saga->rules[rule].signals > 0) rule_ = rule;
  if (fits(answered)) answered_ = answered;
}

int64_t SignalWait::count() const {
  if (is_answer()) return 1;
  return rule_ == kNone ? kSignalsMax : saga_->rules[rule_].signals;
}

std::vector<std::pair<std::string, int64_t>> SignalWait::items() const {
  std::vector<std::pair<std::string, int64_t>> out;
  if (rule_ == kNone) return out;
  const std::vector<Rule>& rules = saga_->rules;
  for (size_t at = rules[rule_].parent; at != kNone; at = rules[at].parent)
    if (rules[at].kind == Kind::split && loop_around(rules, at) == kNone)
      out.emplace_back(name(at), std::strtoll(&event_[items_end(at) + 1], nullptr, 10));
  return out;
}

std::string SignalWait::rivals(const sql::Syntax& syntax, List& params) const {
  std::string out;
  if (is_answer()) {
    const StepText& step = saga_->steps[answered_];
    const std::string& other = is_refusal() ? step.reply : step.refusal;
    return bind_text(syntax, other + event_.substr(rule_name(event_).size()), params);
  }
  if (rule_ == kNone || saga_->rules[rule_].kind != Kind::event) return out;
  for (const size_t other : saga_->rules[saga_->rules[rule_].parent].branches)
    if (other != rule_ && other != kNone && saga_->rules[other].kind == Kind::event)
      out += (out.empty() ? "" : ", ") + bind_text(syntax, name(other), params);
  return out;
}

std::strong_ordering SignalWait::progress(const Record& saga, size_t round) const {
  if (is_answer())
    return saga.state.status == Status::compensating &&
                   std::ranges::count(saga.open_signals(), event_) > 0
               ? std::strong_ordering::equal
               : std::strong_ordering::greater;
  size_t loop = rule_;
  while (saga_->rules[loop].kind != Kind::loop) loop = saga_->rules[loop].parent;
  size_t begun = 0;
  bool passed = false;
  for (size_t step = 0; step < saga.state.entries.size(); ++step) {
    const Entry& entry = saga.state.entries[step];
    if ((entry.rule != loop && entry.rule != rule_) || saga.name(step) != name(entry.rule))
      continue;
    if (entry.rule == loop && entry.outcome != kNone) begun = entry.outcome;
    passed = passed || entry.mark != Mark::intended || (entry.rule == loop && entry.pending);
  }
  if (begun == round + 1 && passed) return std::strong_ordering::greater;
  return begun <=> round + 1;
}

// Where the items of the splits around `rule` end in the event.
size_t SignalWait::items_end(size_t rule) const {
  size_t end = rule_name(event_).size();
  for (size_t left = saga_->splits_around(rule); left > 0; --left) end = event_.find(']', end) + 1;
  return end;
}

std::string SignalWait::name(size_t rule) const {
  const size_t begin = rule_name(event_).size();
  return saga_->steps[rule].name + event_.substr(begin, items_end(rule) - begin);
}

}  // namespace drom::saga
