// Upper and lower case of UTF-8 text, as Unicode says for no language in particular. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/utf8.hpp"

namespace drom::expr {

std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);
// Equal for texts that differ only in case, as Java's equalsIgnoreCase() sees it.
std::string fold_case(std::string_view text);

}  // namespace drom::expr
