// The beans that are declared and could not be made. What needs one of them must not advise to
// declare it. Load time.
#pragma once

#include <algorithm>

#include "drom/spi/registry.hpp"

namespace drom {

struct FailedBeans {
  static void add(Registry& registry, const std::string& name) {
    if (!registry.find<FailedBeans>("")) registry.bind("", std::make_shared<FailedBeans>());
    registry.find<FailedBeans>("")->names.push_back(name);
  }

  // Set if the bean `name` is one of them, or without a name if any is. `what`: "data source".
  static std::optional<Error> instead_of(const Registry& registry, std::string_view name,
                                         std::string_view what) {
    const FailedBeans* const failed = registry.find<FailedBeans>("");
    if (!failed || (!name.empty() && std::ranges::count(failed->names, name) == 0))
      return std::nullopt;
    return Error(ErrorKind::config,
                 "a " + std::string(what) + " is needed, and the bean '" +
                     (name.empty() ? failed->names.front() : std::string(name)) + "' has an error",
                 "correct that bean first", LoadCause::absent);
  }

  std::vector<std::string> names;
};

}  // namespace drom
