// Values as bytes between two processes of the same program. Unlike JSON, the form keeps every
// kind. It is not for storage. Pure functions; any thread.
#pragma once

#include <optional>

#include "drom/base/value.hpp"

namespace drom {

// Received text in another character set is written as text.
void append_wire(std::string& out, const Value& value);
// nullopt: the bytes are damaged, or nest deeper than 1000 levels.
std::optional<Value> read_wire(std::string_view bytes);

}  // namespace drom
