// Makes scenarios of a test file, or of route files and one message. Blocks.
#pragma once

#include "prove/trial.hpp"

namespace drom::prove {

// One for each test whose name contains `filter`. Mistakes go to `problems`.
std::vector<Scenario> scenarios_of_tests(const std::string& file, const std::string& filter,
                                         Diagnostics& problems);
Scenario scenario_of_routes(const std::vector<std::string>& files, Diagnostics& problems);

}  // namespace drom::prove
