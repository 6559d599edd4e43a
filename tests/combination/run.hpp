// Runs a plan on the real engine, in virtual time, with the faults of its seed.
#pragma once

#include "combination/invariants.hpp"

namespace drom::combination {

struct Report {
  Violations violations;  // without those that a limit waives
  std::string story;      // as YAML comments
  bool spread = false;    // a route ran on several shards
};

Report run(const Book& book, const Plan& plan);

}  // namespace drom::combination
