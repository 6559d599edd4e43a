// Loads an expression's text from `resource:file:name` or `resource:classpath:name`. Load time; use
// only for text written by the route's author.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/config/location.hpp"

namespace drom {

// Searches for `file:` in the working directory, as Camel does, then beside the route file;
// `classpath:` in the opposite order. Other text is returned unchanged. nullopt: error reported.
std::optional<std::string> read_resource(std::string text, const Location& where,
                                         Diagnostics& diagnostics);

}  // namespace drom
