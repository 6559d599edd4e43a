// Finds the bean or function that an option of a step names. Load time.
#pragma once

#include "spi/step_support.hpp"

namespace drom {

// Returns null after reporting an error. `what` names the kind of bean in it.
template <class T>
T* named_bean(const Config& config, std::string_view option, const std::string& what,
              BuildContext& context) {
  const std::string name(bean_name(config.text(option)));
  if (T* const found = context.registry().find<T>(name)) return found;
  std::string hint = did_you_mean(name, context.registry().names<T>());
  if (hint.empty()) hint = "bind a bean of this name";
  context.diagnostics().error("E0502", config.where(option),
                              "there is no " + what + " '" + name + "'", std::move(hint));
  return nullptr;
}

// The same for a registered C++ function.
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
