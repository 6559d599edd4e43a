// JSON text <-> Value. NaN is not allowed, depth is limited, and a leading byte order mark is
// skipped. Errors are ErrorKind::data and name the byte offset. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

inline constexpr size_t kJsonDepthMax = 64;

// Strict RFC 8259: no trailing bytes, no duplicate keys.
Result<Value> parse_json(std::string_view text, size_t depth_max = kJsonDepthMax);
// Parses a message body leniently, like Camel's Jackson: the last duplicate key wins, and text
// after the document is ignored.
Result<Value> read_json(std::string_view text);

// Compact JSON. Bytes are written as text if Value::is_readable(), else in base64. Times are
// written in ISO 8601.
std::string to_json(const Value& value);
void append_json(std::string& out, const Value& value);
// Indents by two spaces.
std::string to_json_pretty(const Value& value);

}  // namespace drom
