#include "saga/definition.hpp"

#include "drom/base/json.hpp"

namespace drom::saga {
namespace {

constexpr std::pair<const char*, bool Rule::*> kFlags[] = {{"transacted", &Rule::local},
                                                           {"singleCall", &Rule::single_call},
                                                           {"forwardOnly", &Rule::forward_only},
                                                           {"continues", &Rule::goes_on}};

}  // namespace

void Definition::add(StepText step, Rule rule) {
  rule.acts = !step.target(Call::action).empty();
  rule.undoes = !step.target(Call::compensation).empty();
  rule.completes = !step.target(Call::completion).empty();
  steps.push_back(std::move(step));
  rules.push_back(rule);
}

std::string Definition::text() const {
  List out;
  for (size_t i = 0; i < steps.size(); ++i) {
    const Rule& rule = rules[i];
    Object step;
    step.set("name", steps[i].name);
    for (size_t call = 0; call < kRoles.size(); ++call)
      if (!steps[i].targets[call].empty()) step.set(kRoles.at(call), steps[i].targets[call]);
    for (const auto& [name, flag] : kFlags)
      if (rule.*flag) step.set(name, true);
    if (rule.attempts_max > 1) step.set("maxAttempts", rule.attempts_max);
    if (rule.signals > 0) step.set("count", rule.signals);
    if (rule.timeout) step.set("timeout", rule.timeout->count());
    out.emplace_back(std::move(step));
  }
  return to_json(out);
}

Result<void> Definition::read(std::string_view text) {
  const Error damaged(ErrorKind::config,
                      "its definition is missing or damaged, or a later version has written it");
  const Result<Value> parsed = parse_json(text);
  if (!parsed || !parsed->is_list()) return damaged;
  for (const Value& item : *parsed->as_list()) {
    if (!item.is_object()) return damaged;
    size_t known = 0;
    const auto field = [&](const char* name) {
      const Value* const value = item.as_object()->find(name);
      if (value) ++known;
      return value ? *value : Value();
    };
    StepText step{.name = field("name").to_text()};
    for (size_t call = 0; call < kRoles.size(); ++call)
      step.targets[call] = field(kRoles.at(call)).to_text();
    Rule rule{.attempts_max = field("maxAttempts").to_int().value_or(1),
              .signals = field("count").to_int().value_or(0)};
    for (const auto& [name, flag] : kFlags) rule.*flag = field(name).to_bool().value_or(false);
    if (const auto timeout = field("timeout").to_int()) rule.timeout = milliseconds(*timeout);
    if (known != item.as_object()->size()) return damaged;
    add(std::move(step), rule);
  }
  return {};
}

bool Definition::waits() const {
  return std::ranges::any_of(rules, [](const Rule& rule) { return rule.signals > 0; });
}

}  // namespace drom::saga
