// The steps of a saga as data. A saga keeps the definition that it began with, so a definition is
// stored, as JSON. It names targets by keys (targets.hpp) and holds no secrets. Pure; any thread.
#pragma once

#include <array>

#include "drom/base/value.hpp"
#include "machines/saga_machine.hpp"

namespace drom::saga {

inline constexpr std::array kRoles{"action", "compensation", "completion"};  // by Call

struct StepText {
  std::string name;
  std::array<std::string, 3> targets = {};  // by Call; empty: none
  // In the form of expressions.hpp. A choice has one for each branch, and null for `otherwise`.
  List expressions = {};
  std::string zone = {};                 // of its deadline
  std::string reply = {}, refusal = {};  // the events that answer its compensation
  const std::string& target(Call call) const { return targets.at(static_cast<size_t>(call)); }
};

struct Definition {
  // Sets the parts of `rule` that follow from the targets.
  void add(StepText step, Rule rule);
  // Appends the steps of a text().
  Result<void> read(std::string_view text);
  std::string text() const;
  bool waits() const;
  size_t find(std::string_view name) const;            // kNone: there is no such step
  size_t find_answered(std::string_view event) const;  // the step with this reply or refusal
  size_t splits_around(size_t rule) const;
  // True if the rule can take signals in several rounds of a loop.
  bool waits_again(size_t rule) const;

  std::string hash;  // empty for saga blocks, whose steps join one by one
  std::vector<StepText> steps;
  std::vector<Rule> rules;
  // Plain steps and waits in a row. Entry and rule then have the same index, and releases that know
  // no branches can run the saga.
  bool straight = true;
};
using DefinitionPtr = std::shared_ptr<const Definition>;

// False if `text` is none of the `names` of an enumeration.
template <class Enum>
bool read_name(std::span<const std::string_view> names, const Value& text, Enum& out) {
  const auto found = std::ranges::find(names, text.raw());
  if (found != names.end()) out = static_cast<Enum>(found - names.begin());
  return found != names.end();
}

}  // namespace drom::saga
