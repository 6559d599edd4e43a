// Numbers and times as parameters of SQLite. Decimals, times and request values are bound as texts,
// and a text is greater than every number. Where the statement compares such a parameter, a
// conversion is written around it, and for times also around the column. A parameter that is only
// stored gets no conversion. Pure.
#pragma once

#include <string>
#include <vector>

#include "drom/base/value.hpp"

namespace drom::sqlc {

// Joins the pieces of a statement with $1, $2 ... between them.
std::string sqlite_statement(const std::vector<std::string>& pieces, const List& values);
// True for values that need sqlite_statement().
bool wants_conversion(const Value& value);

}  // namespace drom::sqlc
