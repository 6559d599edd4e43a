// Finds the places in route files that docs/guide/upgrading.md is about. Any thread.
#pragma once

#include "drom/spi/route_spec.hpp"

namespace drom::cli {

// One line for each step that can get another result than in `release`, with its place.
std::vector<std::string> upgrade_hints(const ContextSpec& spec, std::string_view release);

}  // namespace drom::cli
