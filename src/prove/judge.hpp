// Compares a trial with the runs without a fault, and names what is lost, doubled, invented, reordered
// or stuck. Pure.
#pragma once

#include "prove/reference.hpp"

namespace drom::prove {

struct Judgement {
  std::vector<Difference> differences;
  size_t repeats = 0;  // sends that came again with the same id
  bool diverted =
      false;  // an error handler or a compensation has acted, so other effects are right
};

Judgement judge_trial(const Reference& reference, FaultKind fault,
                      const std::vector<Event>& events);

}  // namespace drom::prove
