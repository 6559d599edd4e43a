// A value as UTF-8 text, for formats and languages that parse it. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

// The text without a byte order mark; it points into `value` or `buffer`. Bytes are decoded as
// their mark or XML declaration says. Others that are not UTF-8 are a data error that names the line.
Result<std::string_view> text_to_parse(const Value& value, std::string& buffer);

// A data error that starts with the line of byte `offset`. LF, CRLF and CR each end a line.
Error error_in_line(std::string_view text, size_t offset, const std::string& what,
                    std::string hint);

}  // namespace drom
