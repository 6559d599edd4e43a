// Decodes received bodies and encodes outgoing bodies according to the charset of their
// Content-Type. Pure functions; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/base/value.hpp"

namespace drom {

// The value of `name` in "text/plain; charset=utf-8", without quotes; empty: none.
std::string type_parameter(std::string_view content_type, std::string_view name);

// Keeps the original bytes, and decodes them for readers if `content_type` is that of a text or
// names a charset.
Value received_body(Bytes bytes, std::string_view content_type);

// received_body() for broker messages. Without a type they stay as they are.
void read_by_type(Value& body, std::string_view content_type);

// Changes the charset parameter to UTF-8 if it names another charset.
void fit_utf8(std::string& content_type);

// Encodes the body to match `content_type`; nullopt if no change is needed. JSON, and text that the
// charset cannot represent, is sent as UTF-8 and `content_type` is updated. Bytes are unchanged
// unless they were received as text in a charset that the type does not name.
std::optional<Value> fit_charset(const Value& body, std::string& content_type);

}  // namespace drom
