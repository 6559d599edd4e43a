// Indents XML for ${pretty()}. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace drom::expr {

// Writes each tag and each text on a line of its own, as Camel does. Returns nullopt if the tags
// do not match or are nested more than 64 levels deep.
std::optional<std::string> pretty_xml(std::string_view text);

}  // namespace drom::expr
