// Options of Camel's steps that only tune the JVM and cannot change a result here.
#pragma once

#include "drom/config/option_spec.hpp"

namespace drom {

inline void add_component_tuning(ConfigSpec& spec) {
  for (const char* name : {"allowOptimisedComponents", "autoStartComponents"})
    spec.options.push_back({.name = name,
                            .type = OptionType::boolean,
                            .doc = "Has no effect: a computed endpoint is opened at its first use.",
                            .fallback = "true"});
}

}  // namespace drom
