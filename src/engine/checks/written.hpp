// The steps and endpoints as the user has written them, for the checks that run when all routes
// are built. Load time.
#pragma once

#include <span>

#include "drom/spi/build_context.hpp"
#include "spi/load/usage_rules.hpp"

namespace drom {

// Steps, clauses and handlers at any depth, without those that are disabled.
std::vector<const StepSpec*> enabled_nodes(std::span<const StepSpec> nodes);
std::vector<const StepSpec*> enabled_nodes(const ContextSpec& spec);

struct EndpointMention {
  std::string uri;
  std::vector<OptionText> parameters;
  Location where;
  OptionSide side = OptionSide::target;
  bool computed = false;              // its step fills in ${...}
  const RouteSpec* starts = nullptr;  // the route whose `from` it is
};

// The targets for which a step, handler or bean has asked at load.
struct FixedTargets {
  static FixedTargets& of(BuildContext& context) {
    return context.shared<FixedTargets>(std::make_shared<FixedTargets>);
  }
  std::vector<EndpointMention> all;
};

// Its options have their declared names, and no placeholders.
struct WrittenEndpoint {
  EndpointMention mention;
  const ComponentInfo* component = nullptr;
  std::shared_ptr<const ConfigSpec> spec = {};
  const UsageRules* rules = nullptr;  // null: the connector has none
  std::string path = {};
  std::vector<OptionText> own = {};
  std::vector<OptionText> all = {};  // with those that properties set

  const OptionSpec* declared(std::string_view name) const;
};

// Those of unknown connectors are left out.
std::vector<WrittenEndpoint> written_endpoints(const ContextSpec& spec, BuildContext& context);

}  // namespace drom
