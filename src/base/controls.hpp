// Keeps data from steering a terminal or forging a line of the log. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

namespace drom {

// The bytes of the first character if it is a control of C0 or C1, separates lines, or overrides
// the direction of the text; else 0. `text` is not empty.
size_t control_size(std::string_view text);

// With \n, \t and \xNN for such characters, and \xNN for bytes that are no UTF-8.
std::string escape_controls(std::string_view text);
// With \uNNNN for those that a JSON writer leaves in strings.
std::string escape_json_controls(std::string json);
// For HTML and XML, also in an attribute.
std::string escape_markup(std::string_view text);

}  // namespace drom
