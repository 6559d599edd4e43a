// Marks the connectors whose sends stay inside the process. Message data may name their endpoints
// (eip/dynamic_targets.hpp). Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

struct InProcess {
  static void mark(Registry& registry, std::string scheme) {
    registry.bind(std::move(scheme), std::make_shared<InProcess>());
  }
  static bool holds(const Registry& registry, const ComponentInfo& component) {
    return component.calls_route || component.stands_in ||
           registry.find<InProcess>(component.scheme) != nullptr;
  }
};

}  // namespace drom
