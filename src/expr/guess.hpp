// How code says that it has guessed what a route means (docs/guide/guesses.md). The caller keeps its
// result unless it gets an error. Any thread.
#pragma once

#include <span>

#include "drom/expr/expression.hpp"

namespace drom {

// In the order of guess_rules().
enum class Guess : uint8_t {
  missing_part,
  no_object,
  mixed_kinds,
  no_boolean,
  unclear_time,
  shadowed_value,
  stale_header,
  reused_credential,
  lossy_conversion,
  replaced_value,
  text_as_list,
  no_match,
  other_side,
  constant_condition,
  constant_key,
  unknown_error,
  unsafe_combination,
  literal_text,
  unlike_camel,
  library_version,
  no_effect,
  operator_order,
  mixed_tenants,
  overtaking_rows,
  changed_value,
  dropped_property,
};

// A certain guess fails its message. An uncertain one depends on the data, and a right message can
// meet it, so it only warns.
enum class Certainty : uint8_t { certain, uncertain };

struct GuessRule {
  std::string_view code;
  std::string_view name;
  Certainty certainty = Certainty::certain;
};

// A rule, or one case of it. A case has the code of its rule, and can be suppressed alone, as
// RULE/NAME. The code that detects a case declares it.
struct Hazard {
  // NOLINTNEXTLINE(google-explicit-constructor): a rule stands for all its unnamed cases
  constexpr Hazard(Guess of, std::string_view case_name = {},
                   std::optional<Certainty> own_certainty = {})
      : rule(of), certainty(own_certainty), name(case_name) {}

  Guess rule;
  std::optional<Certainty> certainty;  // unset: that of the rule
  std::string_view name;               // a literal
};

std::span<const GuessRule> guess_rules();
inline const GuessRule& rule_of(Guess guess) { return guess_rules()[static_cast<size_t>(guess)]; }
// For what is seen at load: `diagnostics.warning(code_of(rule), ...)`. When all routes are built, the
// engine makes an error of each such warning that `suppressWarnings` does not name. A case that
// declares itself uncertain stays a warning.
std::string code_of(const Hazard& hazard);

// True for the type of the error by which a guess fails its message.
bool is_guess_code(std::string_view type);

class GuessSink {
 public:
  virtual ~GuessSink() = default;
  virtual Result<void> report(const EvalScope& scope, const Location* where, const Hazard& hazard,
                              std::string_view what, std::string_view cure) = 0;
};

// Call it only after a cheap test has shown that the rule applies, and before any effect. `what`
// names kinds of values and text of the route, never data of the message. The location is that of
// `expression`, or else that of the scope's step.
[[gnu::cold]] Result<void> guessed(const EvalScope& scope, const Hazard& hazard,
                                   std::string_view what, std::string_view cure,
                                   const Expression* expression = nullptr);
// For code that runs outside of a step, such as a source.
[[gnu::cold]] Result<void> guessed(const EvalScope& scope, const Hazard& hazard,
                                   std::string_view what, std::string_view cure,
                                   const Location& where);

// "a text", "a number", "null"
std::string kind_phrase(const Value& value);

}  // namespace drom
