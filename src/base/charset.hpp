// Converts between UTF-8 and other character sets, by the names that Content-Type, files and Java
// use ("ISO-8859-1", "windows-1252", "UTF-16"). Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom {

// True for UTF-8 under each of its names, and for its subset US-ASCII: nothing to convert.
bool is_utf8_charset(std::string_view charset);
bool is_known_charset(std::string_view charset);

// To UTF-8. A byte order mark is dropped. Errors are ErrorKind::data and name the first bad byte.
Result<std::string> decode_text(std::string_view bytes, std::string_view charset);
// From UTF-8. A character that the set lacks is an error, never a question mark.
Result<std::string> encode_text(std::string_view text, std::string_view charset);

}  // namespace drom
