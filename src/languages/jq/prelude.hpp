// The definitions that precede each program in libjq. Pure; any thread.
#pragma once

#include <string>
#include <string_view>

namespace drom::jq {

// It has no line break, so the program keeps its line numbers. `old_library` adds the corrections of
// libjq 1.6, and `checks` the search for guesses.
std::string prelude_for(std::string_view program, bool old_library, bool checks);

}  // namespace drom::jq
