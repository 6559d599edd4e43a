// Finds the registered C++ function that an option of a step names. Load time.
#pragma once

#include "spi/step_support.hpp"

namespace drom {

// Returns null after reporting an error.
inline const ProcessFunction* named_function(const Config& config, std::string_view option,
                                             BuildContext& context) {
  const std::string name(bean_name(config.text(option)));
  if (const ProcessFunction* found = context.registry().processor(name)) return found;
  std::string hint = did_you_mean(name, context.registry().processor_names());
  if (hint.empty()) hint = "register it with Registry::bind_processor";
  context.diagnostics().error("E0502", config.where(option),
                              "no function is registered under '" + name + "'", std::move(hint));
  return nullptr;
}

}  // namespace drom
