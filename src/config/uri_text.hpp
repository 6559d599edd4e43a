// Resolves placeholders in an endpoint URI. At the start, or directly after `?` or `&`, the value
// is inserted as URI syntax: {{base}}/orders?{{options}}. Inside an option value it is escaped, so
// that a password with & or % stays intact. Pure functions; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "drom/config/config.hpp"

namespace drom {

// An unset {{?name}} removes its option if it is the whole value; otherwise it becomes empty.
// nullopt if an error was reported or the whole URI is unset.
std::optional<std::string> resolve_uri(std::string_view text, const PropertySource& source,
                                       const Location& where, Diagnostics& diagnostics);

// Escapes %, &, # and + outside expressions, because a URI's options are form-decoded.
std::string escape_option_value(std::string_view value);

// The address that `uri: https` and the parameter `httpUri: example.com/x` give together.
std::string whole_url(std::string_view scheme, std::string_view url);

// http: and https:, also behind another scheme (webhook:https://...).
bool is_web_address(std::string_view text);
// In a URL, a parameter of this name holds the URL's own query, escaped: none of it is an option.
inline constexpr std::string_view kOwnQuery = "drom.query";

// The first `?` outside of "${...}", where it is an operator; npos if there is none.
size_t question_mark(std::string_view text, size_t from = 0);
// The end of "${...}" that begins at `begin`, nested braces counted; npos when it never ends.
size_t expression_end(std::string_view text, size_t begin);

}  // namespace drom
