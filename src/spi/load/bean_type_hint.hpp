// The hint for a wrong or missing bean type. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// The nearest type, else all of them: there are more than did_you_mean() lists.
inline std::string bean_type_hint(std::string_view wrong, const Registry& registry) {
  const std::vector<std::string> types = registry.own_bean_types();
  std::string hint = did_you_mean(wrong, types);
  if (hint.empty()) hint = did_you_mean("drom." + std::string(wrong), types);
  if (!hint.empty()) return hint;
  for (const std::string& type : types) hint += (hint.empty() ? "known: " : ", ") + type;
  return hint;
}

}  // namespace drom
