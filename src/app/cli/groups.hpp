// The verbs `drom groups` and `drom timers`, which work on the same tables.
#pragma once

#include "app/cli/common.hpp"

namespace drom::cli {

void add_groups(CLI::App& app, int& exit_code);

}  // namespace drom::cli
