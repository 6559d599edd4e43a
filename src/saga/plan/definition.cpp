#include "saga/plan/definition.hpp"

#include "drom/base/json.hpp"

namespace drom::saga {
namespace {

constexpr std::pair<const char*, bool Rule::*> kFlags[] = {{"transacted", &Rule::local},
                                                           {"singleCall", &Rule::single_call},
                                                           {"forwardOnly", &Rule::forward_only},
                                                           {"continues", &Rule::goes_on}};
constexpr std::pair<const char*, bool Rule::*> kLoopFlags[] = {{"doWhile", &Rule::conditional},
                                                               {"copy", &Rule::copies}};
constexpr std::pair<const char*, std::string StepText::*> kLaterTexts[] = {
    {"timeZone", &StepText::zone}, {"reply", &StepText::reply}, {"refusal", &StepText::refusal}};
constexpr int64_t kBranchesMax = 100'000;
constexpr const char* kLaterRelease = "a later release";

// Release 0.3.0 does not start beside an open saga whose definition it cannot read, but leaves one to
// other processes if it lacks an expression. So the kinds that it does not know are stored as a
// choice, whose last expression says what they are. Such an expression also has the texts that 0.4.0
// does not know.
bool is_disguised(Kind kind) { return kind >= Kind::loop; }

// Null if the step needs none.
Value disguise_of(const StepText& step, const Rule& rule) {
  Object out;
  out.set("place", kLaterRelease);
  if (is_disguised(rule.kind)) out.set("kind", name_of(rule.kind));
  for (const auto& [name, text] : kLaterTexts)
    if (!(step.*text).empty()) out.set(name, step.*text);
  for (const auto& [name, flag] : kLoopFlags)
    if (rule.*flag) out.set(name, true);
  return out.size() > 1 ? Value(std::move(out)) : Value();
}

// False if a later version has written it.
bool read_disguise(StepText& step, Rule& rule) {
  const Value last = step.expressions.empty() ? Value() : step.expressions.back();
  const Object* const fields = last.as_object();
  const Value* const place = fields ? fields->find("place") : nullptr;
  if (!place || *place != kLaterRelease) return !is_disguised(rule.kind);
  step.expressions.pop_back();
  for (const auto& [name, flag] : kLoopFlags) rule.*flag = fields->find(name) != nullptr;
  for (const auto& [name, text] : kLaterTexts)
    if (const Value* const value = fields->find(name)) step.*text = value->to_text();
  const Value* const kind = fields->find("kind");
  return (!kind || read_name(kKindNames, *kind, rule.kind)) && last == disguise_of(step, rule);
}

// The branches of a rule follow it without a gap, in their order.
bool fits_behind(const std::vector<Rule>& rules, const Rule& rule) {
  if (rule.parent == kNone)
    return rule.branch == 0 && rule.kind != Kind::event && rule.kind != Kind::reminder;
  size_t at = rules.size() - 1;
  while (at != kNone && at != rule.parent) at = rules[at].parent;
  return at != kNone && rule.branch < kBranchesMax && rule.branch + 1 >= rules[at].branches.size();
}

bool is_whole(const StepText& step, const Rule& rule) {
  const bool forks =
      rule.kind == Kind::parallel || rule.kind == Kind::split || rule.kind == Kind::loop;
  const bool decides =
      rule.kind >= Kind::choice && rule.kind <= Kind::loop && rule.kind != Kind::parallel;
  return rule.count > 0 && (step.reply.empty() || rule.timeout) &&
         (!decides || !step.expressions.empty()) &&
         (!forks || (!rule.branches.empty() && std::ranges::count(rule.branches, kNone) == 0));
}

}  // namespace

void Definition::add(StepText step, Rule rule) {
  rule.acts = !step.target(Call::action).empty();
  rule.undoes = !step.target(Call::compensation).empty();
  rule.completes = !step.target(Call::completion).empty();
  rule.computed = rule.kind == Kind::wait && !step.expressions.empty();
  straight = straight && rule.kind <= Kind::wait && rule.parent == kNone && !rule.computed &&
             step.reply.empty();
  steps.push_back(std::move(step));
  add_rule(rules, std::move(rule));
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
    if (!straight && rule.kind != Kind::step)
      step.set("kind", name_of(is_disguised(rule.kind) ? Kind::choice : rule.kind));
    if (rule.parent != kNone) step.set("in", static_cast<int64_t>(rule.parent));
    if (rule.branch > 0) step.set("branch", static_cast<int64_t>(rule.branch));
    if (rule.count > 1) step.set("most", rule.count);
    if (rule.every.count() > 0) step.set("every", rule.every.count());
    List expressions = steps[i].expressions;
    if (Value disguise = disguise_of(steps[i], rule); !disguise.is_null())
      expressions.push_back(std::move(disguise));
    if (!expressions.empty()) step.set("expressions", std::move(expressions));
    out.emplace_back(std::move(step));
  }
  return to_json(out);
}

Result<void> Definition::read(std::string_view text) {
  const Error damaged(ErrorKind::config,
                      "its definition is missing or damaged, or a later version has written it");
  const Result<Value> parsed = parse_json(text);
  if (!parsed || !parsed->is_list()) return damaged;
  const size_t first = steps.size();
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
    if (const Value list = field("expressions"); list.is_list()) step.expressions = *list.as_list();
    Rule rule{.attempts_max = field("maxAttempts").to_int().value_or(1),
              .signals = field("count").to_int().value_or(0),
              .parent = static_cast<size_t>(field("in").to_int().value_or(-1)),
              .branch = static_cast<size_t>(field("branch").to_int().value_or(0)),
              .count = field("most").to_int().value_or(1),
              .every = milliseconds(field("every").to_int().value_or(0))};
    for (const auto& [name, flag] : kFlags) rule.*flag = field(name).to_bool().value_or(false);
    if (const auto timeout = field("timeout").to_int()) rule.timeout = milliseconds(*timeout);
    const Value kind = field("kind");
    if (!kind.is_null() && !read_name(kKindNames, kind, rule.kind)) return damaged;
    if (known != item.as_object()->size() || !read_disguise(step, rule) ||
        !fits_behind(rules, rule))
      return damaged;
    add(std::move(step), rule);
  }
  bool ends_later = false;
  for (size_t i = steps.size(); i-- > first;) {
    ends_later = ends_later || rules[i].kind == Kind::end;
    if (!is_whole(steps[i], rules[i]) || (rules[i].kind == Kind::complete && !ends_later))
      return damaged;
  }
  return {};
}

bool Definition::waits() const {
  return std::ranges::any_of(rules, [](const Rule& rule) { return rule.signals > 0; }) ||
         std::ranges::any_of(steps, [](const StepText& step) { return !step.reply.empty(); });
}

size_t Definition::find(std::string_view name) const {
  const auto found = std::ranges::find(steps, name, &StepText::name);
  return found == steps.end() ? kNone : static_cast<size_t>(found - steps.begin());
}

size_t Definition::find_answered(std::string_view event) const {
  for (size_t i = 0; i < steps.size() && !event.empty(); ++i)
    if (steps[i].reply == event || steps[i].refusal == event) return i;
  return kNone;
}

size_t Definition::splits_around(size_t rule) const {
  size_t out = 0;
  for (size_t at = rules[rule].parent; at != kNone; at = rules[at].parent)
    out += rules[at].kind == Kind::split ? 1U : 0U;
  return out;
}

bool Definition::waits_again(size_t rule) const {
  if (rules[rule].signals == 0 || loop_around(rules, rule) == kNone) return false;
  for (size_t at = rule; at != kNone; at = rules[at].next)
    if (rules[at].kind == Kind::complete || rules[at].kind == Kind::reject) return false;
  return true;
}

}  // namespace drom::saga
