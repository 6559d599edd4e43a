#include "expr/guess.hpp"

#include <algorithm>

namespace drom {
namespace {

constexpr Certainty kUncertain = Certainty::uncertain;
constexpr GuessRule kGuessRules[] = {
    {"E0801", "missing-part"},
    {"E0802", "no-object"},
    {"E0803", "mixed-kinds", kUncertain},
    {"E0804", "no-boolean", kUncertain},
    {"E0805", "unclear-time", kUncertain},
    {"E0806", "shadowed-value"},
    {"E0807", "stale-header"},
    {"E0808", "reused-credential"},
    {"E0809", "lossy-conversion", kUncertain},
    {"E0810", "replaced-value", kUncertain},
    {"E0811", "text-as-list"},
    {"E0812", "no-match", kUncertain},
    {"E0813", "other-side"},
    {"E0814", "constant-condition"},
    {"E0815", "constant-key"},
    {"E0816", "unknown-error"},
    {"E0817", "unsafe-combination"},
    {"E0818", "literal-text", kUncertain},
    {"E0819", "unlike-camel"},
    {"E0820", "library-version", kUncertain},
    {"E0821", "no-effect", kUncertain},
    {"E0822", "operator-order"},
    {"E0823", "mixed-tenants"},
    {"E0825", "overtaking-rows"},
    {"E0826", "changed-value", kUncertain},
    {"E0827", "dropped-property", kUncertain},
};
static_assert(std::size(kGuessRules) == static_cast<size_t>(Guess::dropped_property) + 1);

}  // namespace

std::span<const GuessRule> guess_rules() { return kGuessRules; }

bool is_guess_code(std::string_view type) {
  return std::ranges::count(kGuessRules, type, &GuessRule::code) > 0;
}

// Guesses::judge takes it apart.
std::string code_of(const Hazard& hazard) {
  std::string out(rule_of(hazard.rule).code);
  if (hazard.name.empty()) return out;
  out += "#" + std::string(hazard.name);
  return hazard.certainty == Certainty::uncertain ? out + "#advice" : out;
}

Result<void> guessed(const EvalScope& scope, const Hazard& hazard, std::string_view what,
                     std::string_view cure, const Expression* expression) {
  GuessSink* const sink = scope.env.guess_sink();
  if (!sink) return {};
  return sink->report(scope, expression ? expression->written_as.where.get() : nullptr, hazard,
                      what, cure);
}

Result<void> guessed(const EvalScope& scope, const Hazard& hazard, std::string_view what,
                     std::string_view cure, const Location& where) {
  GuessSink* const sink = scope.env.guess_sink();
  return sink ? sink->report(scope, &where, hazard, what, cure) : Result<void>();
}

std::string kind_phrase(const Value& value) {
  if (value.is_null()) return "null";
  if (value.is_bool()) return "a Boolean";
  if (value.is_number()) return "a number";
  if (value.is_readable()) return "a text";
  if (value.is_bytes()) return "bytes";
  if (value.is_object()) return "an object";
  return "a " + std::string(to_string(value.kind()));
}

}  // namespace drom
