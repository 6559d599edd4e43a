// A program can register a component under a scheme that has one already, perhaps since a later
// version. What the engine knows of the earlier one by its scheme does not hold then.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom {

// Bound under the scheme by Registry::add().
struct ReplacedComponent {};

inline bool is_replaced(const Registry& registry, std::string_view scheme) {
  return registry.find<ReplacedComponent>(scheme) != nullptr;
}

}  // namespace drom
