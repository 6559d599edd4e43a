// Whether changed routes are the same routes, only safer. It probes both versions, without a fault
// and with each call refused, and knows nothing of how they were changed. Blocks.
#pragma once

#include "prove/reference.hpp"
#include "prove/remedy.hpp"
#include "prove/runner.hpp"

namespace drom::prove {

class Equivalence {
 public:
  // The arguments outlive it.
  Equivalence(const Scenario& original, const Reference& reference, Runner& runner)
      : original_(original), reference_(reference), runner_(runner) {}

  // What the remedy does differently; nullopt: nothing. Adds to its `needs`.
  std::optional<std::string> objection(Remedy& remedy);

  // All that can be seen of a run from outside.
  struct Behaviour {
    std::vector<Effect> effects;  // sends in their order, then rows and stored work
    std::vector<Effect> labels, answers;
    std::vector<Event> calls;  // sends and writes
  };

 private:
  struct Probe {
    Probing probing;
    Behaviour behaviour;
    std::ptrdiff_t calls_after = 0;  // the refused one, in the run without a refusal
    bool tells_caller = false;       // the route waits for what the refused target says
  };

  Result<std::vector<Behaviour>> run(const std::vector<Document>& routes,
                                     const std::vector<Probing>& probings, bool twice);
  Result<void> probe_original();
  std::optional<std::string> after_refusal(const Probe& probe, const Behaviour& cured,
                                           Remedy& remedy) const;
  std::optional<std::string> overtaken_action(const Behaviour& original,
                                              const Behaviour& cured) const;

  const Scenario& original_;
  const Reference& reference_;
  Runner& runner_;
  std::vector<Probe> probes_;  // of the original; the first has no refusal
};

}  // namespace drom::prove
