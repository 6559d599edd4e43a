// Changes route files against the cause of a finding. The proof tries the result. Pure.
#pragma once

#include "prove/diagnosis.hpp"

namespace drom::prove {

struct Remedy {
  std::vector<Document> routes;         // those of the scenario, changed
  std::vector<std::string> needs = {};  // what must hold for it, which no trial can show
  bool changes_ids = false;
  std::set<std::string> enclosed = {};  // the routes that become one transaction
};

// The changes that it knows, the most thorough first.
std::vector<Remedy> remedies(const Scenario& scenario, const Reference& reference,
                             const Difference& difference, Diagnosis diagnosis);

}  // namespace drom::prove
