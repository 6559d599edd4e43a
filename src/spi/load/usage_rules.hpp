// What a connector tells the engine, so that it can warn at load of routes that are valid but do
// not do what they seem to. Plain data.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// A setting is written as "name=value", or as "name" for any value but the default.
struct UsageRules {
  // On `side`, the options do nothing unless the endpoint has one of the `settings`.
  struct Need {
    OptionSide side;
    std::vector<std::string> options;
    std::vector<std::string> settings;
  };
  // The option is unsafe if any target with the same path has the setting.
  struct Conflict {
    std::string option, setting, what, cure;
  };
  // With one of the `settings`, its source removes what it has read, and the name is free again.
  struct ReusedName {
    std::vector<std::string> settings;
    std::vector<std::string> names;  // headers, and functions of Simple
    std::string version;             // a header that changes with the content
  };
  // Without one of the `settings`, its source gives rows in an order that tables cannot rely on.
  struct RowOrder {
    std::vector<std::string> settings;
    std::string what, cure;
  };

  std::vector<Need> needs = {};
  std::vector<Conflict> conflicts = {};
  ReusedName reused_name = {};
  bool names_errors = false;  // a server or the user's code chooses the Error::type of its failures
  RowOrder row_order = {};
  // Its target keeps no message, unless the route writes one of these options.
  std::vector<std::string> keeping_options = {};
  std::string keeping_cure = {};
};

inline void add_usage_rules(Registry& registry, std::string scheme, UsageRules rules) {
  registry.bind(std::move(scheme), std::make_shared<UsageRules>(std::move(rules)));
}

}  // namespace drom
