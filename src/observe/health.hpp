// The health pages. Live: the event loop responds. Started: the source of every route has been opened
// once. Ready: every route's source works and every check on the SampleBoard passes. The format is
// MicroProfile Health, as in Camel.
// Event loop thread only.
#pragma once

#include <string>
#include <vector>

#include "observe/counters.hpp"
#include "observe/samples.hpp"

namespace drom {

struct HealthReport {
  struct Check {
    std::string name;  // "route:orders", "outbox:orders"
    std::string why;   // reason for being down; "" if up
  };
  std::vector<Check> checks;

  bool up() const;
  // {"status":"DOWN","checks":[{"name":...,"status":...,"data":{"why":...}}]}
  std::string json() const;
};

HealthReport startup(const Counters& counters);
HealthReport readiness(const Counters& counters, const SampleBoard& board);

}  // namespace drom
