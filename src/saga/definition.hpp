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
  const std::string& target(Call call) const { return targets.at(static_cast<size_t>(call)); }
};

struct Definition {
  // Sets the parts of `rule` that follow from the targets.
  void add(StepText step, Rule rule);
  // Appends the steps of a text().
  Result<void> read(std::string_view text);
  std::string text() const;
  bool waits() const;

  std::string hash;  // empty for saga blocks, whose steps join one by one
  std::vector<StepText> steps;
  std::vector<Rule> rules;
};
using DefinitionPtr = std::shared_ptr<const Definition>;

}  // namespace drom::saga
