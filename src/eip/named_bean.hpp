// Finds the bean that an option of a step names. Load time.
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

}  // namespace drom
