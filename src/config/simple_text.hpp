// Compiles `simple` inside the text of an option, such as a SQL parameter. Load time.
#pragma once

#include "drom/config/language.hpp"

namespace drom {

// Functions such as ${xpath()} use `languages`, and ${load()} looks beside `where`. Placeholders
// must be resolved already. Returns null after filling `error`.
ExpressionPtr compile_simple(std::string_view text, const Languages& languages,
                             const Location& where, ExpressionError& error);

}  // namespace drom
