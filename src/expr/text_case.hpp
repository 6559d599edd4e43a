// Upper and lower case of UTF-8 text, by Unicode's mapping of each character. The tables are part
// of the program and not of a locale, because every process must make the same key of a text.
#pragma once

#include <string>
#include <string_view>

namespace drom::expr {

std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);
// Equal for texts that differ only in case, as Java's equalsIgnoreCase() sees it.
std::string fold_case(std::string_view text);
// Number of characters (code points); a stray byte counts as one.
size_t count_characters(std::string_view text);
// Byte offset of the n-th character, or the size of the text.
size_t character_offset(std::string_view text, size_t n);

}  // namespace drom::expr
