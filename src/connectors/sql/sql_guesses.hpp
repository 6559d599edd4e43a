// Reports where binding a parameter or reading a row chooses one of two meanings.
// Event loop thread only.
#pragma once

#include <set>

#include "connectors/sql/sql_text.hpp"

namespace drom::sqlc {

// `:#name` takes `field` of the body, or else `header`. One of the two can be null.
Result<void> check_shadowed(const std::string& name, const Value* field,
                            const Headers::Entry* header, const SqlInput& input);
// For the value of `:#in:name` and of `IN (:#name)`.
Result<void> check_set(const SqlParameter& parameter, const Value& value, const SqlInput& input);
// For any other value. `index` is that of its parameter.
Result<void> check_single(const SqlText& text, size_t index, const Value& value,
                          const SqlInput& input);
// The body gives the values for `count` positions.
Result<void> check_positions(size_t count, const SqlInput& input);
// For onConsume, whose names read the polled `row` and whose expressions read the message.
Result<void> check_row_fields(const SqlText& text, const Value& row, const Exchange& exchange,
                              const EvalScope& scope);
// `copied` has the names that later statements bind, as TableUse::bound. `source` is the location of a
// polled query; null in a step.
Result<void> check_columns(const sql::Rows& rows, const std::set<std::string>& copied,
                           const EvalScope& scope, const Location* source = nullptr);

}  // namespace drom::sqlc
