// Translates Java regular expressions to PCRE2. The differences are nested sets and intersections
// ([a-z&&[^aeiou]]), Java's class names (\p{Alpha}, \p{IsLatin}), \uXXXX, and (?i), which folds
// only ASCII unless (?u) is set.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom::expr {

// Errors are ErrorKind::data. Other syntax errors are left to PCRE2.
Result<std::string> to_pcre_syntax(std::string_view pattern);

}  // namespace drom::expr
