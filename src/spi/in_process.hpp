// Marks the connectors whose sends stay inside the process. Message data may name their endpoints
// (eip/send/dynamic_targets.hpp). Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

struct InProcess {
  // What happens to options that message data gives. `dropped` is for options without an effect on routing.
  enum class Options : uint8_t { refused, dropped };
  Options options;

  static void mark(Registry& registry, std::string scheme, Options given = Options::refused) {
    registry.bind(std::move(scheme), std::make_shared<InProcess>(InProcess{given}));
  }
  static bool holds(const Registry& registry, const ComponentInfo& component) {
    return component.calls_route || component.stands_in ||
           registry.find<InProcess>(component.scheme) != nullptr;
  }
};

}  // namespace drom
