#include "config/guesses.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/secrets.hpp"

namespace drom {
namespace {

std::optional<size_t> rule_index(std::string_view name_or_code) {
  const std::span<const GuessRule> rules = guess_rules();
  for (size_t i = 0; i < rules.size(); ++i)
    if (iequals(rules[i].name, name_or_code) || iequals(rules[i].code, name_or_code)) return i;
  return std::nullopt;
}

std::string name_of(const Hazard& hazard) {
  return std::string(rule_of(hazard.rule).name) + (hazard.name.empty() ? "" : "/") +
         std::string(hazard.name);
}

bool is_certain(const Hazard& hazard) {
  return hazard.certainty.value_or(rule_of(hazard.rule).certainty) == Certainty::certain;
}

bool suppresses(const Guesses::Rules& rules, const Hazard& hazard) {
  return rules.contains(rule_of(hazard.rule).name) ||
         (!rules.empty() && rules.contains(name_of(hazard)));
}

std::string with_suppression(std::string_view cure, const Hazard& hazard) {
  return std::string(cure) + (cure.empty() ? "" : "; ") +
         "if it is meant, add `suppressWarnings: " + name_of(hazard) + "`";
}

std::tuple<std::string_view, uint32_t, uint32_t> position_of(const Location& where) {
  return {where.file ? *where.file : std::string_view(), where.line, where.column};
}

}  // namespace

std::string Guesses::Occurrence::render() const {
  return (refused ? "error[" : "warning[") + std::string(rule.code) + "] " +
         (where.empty() ? "" : where + ": ") + what + "\n  hint: " + cure + "\n";
}

bool Guesses::is_code(std::string_view code) {
  return rule_index(code.substr(0, code.find('#'))).has_value();
}

Guesses::Rules Guesses::read_rules(const OptionText& option, Diagnostics& problems) {
  Rules out;
  for (const std::string& name : option.is_list ? option.values : split_list(option.text)) {
    // The code that detects a case owns its name. A misspelt one suppresses nothing, which shows.
    const size_t slash = std::min(name.find('/'), name.size());
    if (const std::optional<size_t> index = rule_index(name.substr(0, slash))) {
      out.insert(std::string(guess_rules()[*index].name) + ascii_lower(name.substr(slash)));
      continue;
    }
    std::vector<std::string> names;
    for (const GuessRule& rule : guess_rules()) names.emplace_back(rule.name);
    const std::string hint = did_you_mean(name, names);
    problems.error(
        "E0205", option.where, "'" + name + "' is no warning that can be suppressed",
        hint.empty() ? "these have codes from E0801 on, and their hint gives the name" : hint);
  }
  return out;
}

void Guesses::add_region(const Location& where, Region region) {
  if (!where.file) return;
  const auto [at, fresh] = regions_.try_emplace({*where.file, where.line, where.column}, region);
  if (fresh) return;
  at->second.suppressed.merge(region.suppressed);
  at->second.is_endpoint |= region.is_endpoint;
}

void Guesses::suppress(const Location& where, const Hazard& hazard) {
  const std::lock_guard lock(mutex_);
  Region region = region_at(where);
  region.suppressed.insert(name_of(hazard));
  add_region(where, std::move(region));
}

void Guesses::add_step(std::string route, std::string step, const Location& where,
                       bool has_endpoint) {
  const std::lock_guard lock(mutex_);
  steps_.try_emplace({std::move(route), std::move(step)}, StepSite{where, has_endpoint});
}

const Guesses::Region& Guesses::region_at(const Location& where) const {
  auto at = regions_.upper_bound(position_of(where));
  if (!where.file || at == regions_.begin()) return nowhere_;
  --at;
  return std::get<0>(at->first) == *where.file ? at->second : nowhere_;
}

void Guesses::judge(Diagnostics& problems) const {
  for (Diagnostic& problem : problems.take_items()) {
    // CODE#case#advice
    const std::string written = problem.code;
    std::string_view advice = written;
    problem.code = take_field(advice, '#');
    const std::string_view case_name = take_field(advice, '#');
    // The warning of a week's year is older than its rule.
    const bool week_year = problem.code == "E0214";
    if (const std::optional<size_t> index =
            rule_index(week_year ? rule_of(Guess::unclear_time).code : problem.code)) {
      const Hazard hazard(static_cast<Guess>(*index), case_name);
      if (suppresses(region_at(problem.where).suppressed, hazard)) continue;
      if (advice.empty()) problem.severity = Severity::error;
      if (problem.where.file && !week_year) problem.hint = with_suppression(problem.hint, hazard);
    }
    problems.add(std::move(problem));
  }
}

bool Guesses::is_suppressed(const Location& where, const Hazard& hazard) const {
  const std::lock_guard lock(mutex_);
  return suppresses(region_at(where).suppressed, hazard);
}

Result<void> Guesses::report(const EvalScope& scope, const Location* where, const Hazard& hazard,
                             std::string_view what, std::string_view cure) {
  const Location unknown;
  const std::lock_guard lock(mutex_);
  const auto step = steps_.find(std::tuple(scope.route, scope.step));
  if (step != steps_.end() &&
      (!where || (step->second.has_endpoint && region_at(*where).is_endpoint)))
    where = &step->second.where;
  if (!where) where = &unknown;
  const Region& region = region_at(*where);
  if (suppresses(region.suppressed, hazard)) return {};

  const std::string_view route = scope.route.empty() ? region.route : scope.route;
  const auto key = std::tuple_cat(position_of(*where), std::tuple(route, hazard.rule, hazard.name));
  const auto shown_cure = [&] {
    return mask(where->file ? with_suppression(cure, hazard) : std::string(cure));
  };
  auto at = occurred_.find(key);
  if (at == occurred_.end()) {
    at = occurred_
             .emplace(key, Occurrence{.rule = rule_of(hazard.rule),
                                      .route = std::string(route),
                                      .where = where->text(),
                                      .what = mask(mask_secrets(what)),
                                      .cure = shown_cure(),
                                      .refused = is_certain(hazard)})
             .first;
    warn_(at->second);  // also if it is refused: a handler can catch the error without a word
  }
  Occurrence& one = at->second;
  ++one.count;
  if (!one.refused) return {};
  Error error(ErrorKind::data, std::string(one.rule.code) + ": " + mask(mask_secrets(what)),
              (one.where.empty() ? "" : one.where + ": ") + shown_cure());
  error.type = one.rule.code;
  return error;
}

std::vector<std::string> Guesses::warnings() const {
  std::vector<std::string> out;
  for (const Occurrence& one : occurred()) out.push_back(one.render());
  return out;
}

std::vector<Guesses::Occurrence> Guesses::occurred() const {
  const std::lock_guard lock(mutex_);
  std::vector<Occurrence> out;
  out.reserve(occurred_.size());
  for (const auto& [key, one] : occurred_) out.push_back(one);
  return out;
}

}  // namespace drom
