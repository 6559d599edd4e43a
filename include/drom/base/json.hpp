// JSON text <-> Value. NaN and text after the value are not allowed, and depth and memory (1 GB)
// are limited. A leading byte order mark is skipped, and half a surrogate pair is an error.
// Errors are ErrorKind::data and name the byte offset and the line. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/converter.hpp"
#include "drom/base/value.hpp"

namespace drom {

inline constexpr size_t kJsonDepthMax = 64;

// Refuses duplicate keys.
Result<Value> parse_json(std::string_view text, size_t depth_max = kJsonDepthMax);
// For a message body: the last duplicate key wins, as in Camel's Jackson.
Result<Value> read_json(std::string_view text);

// Compact JSON. Bytes are written as text if Value::is_readable(), else in base64. Times are
// written in ISO 8601.
std::string to_json(const Value& value);
void append_json(std::string& out, const Value& value);
// Indents by two spaces.
std::string to_json_pretty(const Value& value);

}  // namespace drom
