// Finds the places in route files that docs/guide/upgrading.md is about. Any thread.
#pragma once

#include "drom/spi/registry.hpp"

namespace drom::cli {

// One line for each step that can get another result than in `release`, with its place.
void print_upgrade_hints(const std::vector<std::string>& files, const Registry& registry);

}  // namespace drom::cli
