// Reads the steps of a named saga, with their branches, into a definition. Load time.
#pragma once

#include "drom/spi/build_context.hpp"
#include "expr/calendar.hpp"
#include "saga/plan/definition.hpp"

namespace drom::saga {

struct Node;

// A wait whose deadline depends on the first message alone, and which no condition guards.
struct EarlyDeadline {
  size_t rule;
  // A loop or an event can keep the saga from the wait, and a step can set an option that has no value.
  bool may_be_missing;
};

struct Plan {
  DefinitionPtr definition;
  std::vector<std::unique_ptr<AsyncProcessor>> calls;  // the node's targets point to these
  std::vector<EarlyDeadline> deadlines;
  expr::ZonePtr zone;  // of the saga's own deadline
};

// Gives the node the definition and its targets. Problems go to context.diagnostics().
Plan make_plan(Node& node, const StepSpec& saga, const Config& config, BuildContext& context);

}  // namespace drom::saga
