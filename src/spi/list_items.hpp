// Which components send each item of a list as a message of its own. Load time.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

struct SendsListItems {};

inline void note_sends_list_items(Registry& registry, const ComponentInfo& component) {
  registry.bind(component.scheme, std::make_shared<SendsListItems>());
}

inline bool sends_list_items(const Registry& registry, const ComponentInfo& component) {
  return registry.find<SendsListItems>(component.scheme) != nullptr;
}

}  // namespace drom
