#include "saga/operate/path.hpp"

#include "saga/plan/expressions.hpp"

namespace drom::saga {

std::string decision_of(const Record& record, size_t step) {
  const Entry& entry = record.state.entries[step];
  const Rule& rule = record.rule(step);
  if (rule.kind == Kind::split && entry.outcome != kNone)
    return std::to_string(entry.outcome) + (entry.outcome == 1 ? " item" : " items");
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

std::array<int64_t, 3> attempts_of(const Record& record, size_t step) {
  std::array<int64_t, 3> out = record.state.entries[step].tries;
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

List path_of(const Record& record) {
  List out;
  for (size_t step = 0; step < record.state.entries.size(); ++step) {
    const Kind kind = record.rule(step).kind;
    if (record.state.entries[step].mark == Mark::skipped || kind == Kind::event ||
        kind == Kind::result || (kind == Kind::reminder && attempts_of(record, step)[0] == 0))
      continue;
    const std::string decision = decision_of(record, step);
    out.emplace_back(record.name(step) + (decision.empty() ? "" : ": " + decision));
  }
  return out;
}

}  // namespace drom::saga
