// Spells what only newer versions of jq parse so that 1.6 does too. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace drom::jq {

// Gives each `if` an `else`, writes `.a.[0]` as `.a[0]`, and puts the values of objects into
// parentheses. The meaning and the line numbers stay. A mistake is left for the parser.
std::string in_old_syntax(std::string_view program);

}  // namespace drom::jq
