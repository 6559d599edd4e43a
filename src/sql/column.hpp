// Reads the columns of our own tables, whose types differ among the databases.
#pragma once

#include "drom/base/value.hpp"

namespace drom::sql {

// 0 for NULL.
inline int64_t integer(const Value& column) { return column.to_int().value_or(0); }

}  // namespace drom::sql
