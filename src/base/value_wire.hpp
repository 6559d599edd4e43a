// Values as bytes for another process or a table. Unlike JSON, the form keeps every kind. It is
// stored, so it can only be extended. Pure functions; any thread.
#pragma once

#include <optional>

#include "drom/base/value.hpp"

namespace drom {

// Received text in another character set is written as text.
void append_wire(std::string& out, const Value& value);
// Also keeps character sets, and that an object ignores case. False: it nests too deep to be read.
bool append_exact(std::string& out, const Value& value, int depth = 0);
// nullopt: the bytes are damaged, or nest deeper than 1000 levels.
std::optional<Value> read_wire(std::string_view bytes);
// Removes the first of several values from `bytes`.
std::optional<Value> take_wire(std::string_view& bytes);
// About how much memory it takes, for limits.
size_t footprint(const Value& value);

}  // namespace drom
