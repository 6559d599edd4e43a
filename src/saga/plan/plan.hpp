// Reads the steps of a named saga, with their branches, into a definition. Load time.
#pragma once

#include "drom/spi/build_context.hpp"
#include "saga/plan/definition.hpp"

namespace drom::saga {

struct Node;

struct Plan {
  DefinitionPtr definition;
  std::vector<std::unique_ptr<AsyncProcessor>> calls;  // the node's targets point to these
};

// Gives the node the definition and its targets. Problems go to context.diagnostics().
Plan make_plan(Node& node, const StepSpec& saga, const Config& config, BuildContext& context);

}  // namespace drom::saga
