// Applies the aliases of spi/alias.hpp. Load time, after kamelets are expanded.
#pragma once

#include "engine/context.hpp"

namespace drom {

void rewrite_aliases(ContextSpec& spec, EngineContext& context);

// True for a component that `--stub '*'` replaces although it exists.
bool is_stubbed_by_star(EngineContext& context, std::string_view scheme);
// For such a component or kamelet.
void warn_of_star(BuildContext& context, const std::string& part, const Location& where);

}  // namespace drom
