// Decides which routes keep the message as it arrived. Load time, after all routes are built.
#pragma once

#include "engine/planner.hpp"

namespace drom {

// Keeping the original message loads a stream, so only routes that lead to a use of it do that.
void keep_originals(const std::vector<BuiltRoute>& routes, std::set<std::string> users,
                    BuildContext& context);

}  // namespace drom
