// What must hold at the end of a combination run, whatever the route. Pure.
#pragma once

#include <map>

#include "combination/plan.hpp"
#include "combination/world.hpp"

namespace drom::combination {

// What the database holds.
struct Stored {
  std::vector<std::string> dead;     // the contents of rows that were given up
  std::vector<std::string> letters;  // the same for those that a handler has stored
  std::vector<std::string> effects;  // the rows that were written behind an inbox
  bool pending = false;              // a store has work left
};

// The first violation of each invariant, by the name that `waives` uses.
using Violations = std::map<std::string, std::string>;

Violations check(const Plan& plan, const World& world, const Stored& stored);

}  // namespace drom::combination
