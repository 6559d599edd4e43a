#include "saga/operate/path.hpp"

#include "saga/plan/expressions.hpp"
#include "saga/plan/plan_specs.hpp"

namespace drom::saga {
namespace {

bool is_shown(const Record& record, size_t step) {
  const std::string& name = record.text(step).name;
  if (name == kEventsStep) return record.state.entries[step].outcome != kNone;
  // An event that has not come, and for which no wait is open.
  if (record.rule(step).kind == Kind::event && record.state.entries[step].mark == Mark::intended)
    return record.state.open.contains(step);
  return !record.state.is_vacant(step) && record.rule(step).kind != Kind::end && name != kStartStep;
}

}  // namespace

std::string decision_of(const Record& record, size_t step) {
  const Entry& entry = record.state.entries[step];
  const Rule& rule = record.rule(step);
  if (rule.kind == Kind::split && entry.outcome != kNone)
    return std::to_string(entry.outcome) + (entry.outcome == 1 ? " item" : " items");
  if (rule.kind == Kind::loop && entry.outcome != kNone) {
    const std::string begun = std::to_string(entry.outcome);
    if (entry.mark != Mark::intended) return begun + (entry.outcome == 1 ? " round" : " rounds");
    return "round " + begun + (entry.rounds == kNone ? "" : " of " + std::to_string(entry.rounds));
  }
  if (entry.mark != Mark::done) return {};
  if (rule.kind == Kind::choice) {
    const List& conditions = record.text(step).expressions;
    if (entry.outcome >= conditions.size()) return "no branch";
    if (conditions[entry.outcome].is_null()) return "otherwise";
    const std::string label = label_of_expression(conditions[entry.outcome]);
    return label.empty() ? "branch " + std::to_string(entry.outcome + 1) : "when " + label;
  }
  // A straight saga of an earlier release has no note of its signal.
  if (rule.kind != Kind::wait || record.definition->straight || record.signals.contains(step))
    return {};
  const size_t first = entry.outcome < rule.branches.size() ? rule.branches[entry.outcome] : kNone;
  const bool event = first != kNone && record.definition->rules[first].kind == Kind::event;
  return event ? record.definition->steps[first].name : "timeout";
}

bool is_skipped(const Record& record, size_t step) {
  const Entry& entry = record.state.entries[step];
  return entry.mark == Mark::skipped ||
         (entry.mark == Mark::refused && record.rule(step).acts && entry.tries[0] == 0);
}

std::string round_of(const Record& record) {
  const std::vector<size_t> steps = record.current();
  const size_t loop = steps.empty() ? kNone : record.view().loop_of(steps.front());
  return loop == kNone ? "" : decision_of(record, loop);
}

std::array<int64_t, 3> attempts_of(const Record& record, size_t step) {
  std::array<int64_t, 3> out = record.state.entries[step].tries;
  if (record.view().awaits_reply(step)) ++out[1];
  if (record.runner.empty() || !record.state.open.contains(step)) return out;
  for (const Due due : record.view().due())
    if (due.step == step) ++out.at(static_cast<size_t>(due.call));
  return out;
}

List signals_of(const Record& record, size_t step) {
  List out;
  const auto found = record.signals.find(step);
  if (found == record.signals.end()) return out;
  for (const Value& stored : found->second) {
    Object one;
    one.set("event", record.name(step));
    if (stored.is_object())
      for (const auto& [name, value] : *stored.as_object())
        one.set(name, name == "created_at"
                          ? Value(WallTime(milliseconds(value.to_int().value_or(0))))
                          : value);
    out.emplace_back(std::move(one));
  }
  return out;
}

// The wait for the saga's events has its entries from the start, but comes after the first `end`.
std::vector<size_t> in_order(const Record& record) {
  std::vector<size_t> out, events;
  for (size_t step = 0; step < record.state.entries.size(); ++step) {
    const size_t parent = record.state.entries[step].parent;
    const bool is_event = record.rule(step).kind == Kind::event && parent != kNone;
    (record.text(is_event ? parent : step).name == kEventsStep ? events : out).push_back(step);
  }
  const auto is_end = [&record](size_t step) { return record.rule(step).kind == Kind::end; };
  out.insert(std::ranges::find_if(out, is_end), events.begin(), events.end());
  std::erase_if(out, [&record](size_t step) { return !is_shown(record, step); });
  return out;
}

List path_of(const Record& record) {
  List out;
  for (const size_t step : in_order(record)) {
    const Kind kind = record.rule(step).kind;
    if (is_skipped(record, step) || kind == Kind::event || kind == Kind::result ||
        (kind == Kind::reminder && attempts_of(record, step)[0] == 0))
      continue;
    const std::string decision = decision_of(record, step);
    out.emplace_back(record.name(step) + (decision.empty() ? "" : ": " + decision));
  }
  return out;
}

}  // namespace drom::saga
