// Applies the aliases of spi/alias.hpp. Load time, after kamelets are expanded.
#pragma once

#include "engine/context.hpp"

namespace drom {

void rewrite_aliases(ContextSpec& spec, EngineContext& context);

// For a part that `--stub '*'` replaces although it exists.
void warn_of_star(BuildContext& context, const std::string& part, const Location& where);

}  // namespace drom
