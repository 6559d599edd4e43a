// The language `json`: a JSON document whose texts may be `simple` expressions. It is parsed before
// any message is processed, so that no value can add a field or break a quote.
#pragma once

#include <string_view>

#include "expr/host.hpp"
#include "expr/node.hpp"

namespace drom::expr {

// Returns null and fills `error` on failure.
NodePtr compile_json(std::string_view text, Host* host, ExpressionError& error);

// Offset of a quoted expression in a JSON-like `simple` text, or npos. A quote in its value would
// end the string and inject the rest as JSON.
size_t find_glued_json(std::string_view text);

}  // namespace drom::expr
