// Finds the name that a misspelt one stands for. Pure; any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace drom {

// The candidate that did_you_mean() suggests; null if none is near.
const std::string* near_candidate(std::string_view wrong,
                                  const std::vector<std::string>& candidates);

}  // namespace drom
