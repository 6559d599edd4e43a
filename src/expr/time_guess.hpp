// Reports a value whose unit or zone is guessed when it is read as a time (Guess::unclear_time).
// An error is that of a guess. Any thread.
#pragma once

#include "expr/guess.hpp"

namespace drom::expr {

// An ISO 8601 date or time without an offset.
bool is_local_time(std::string_view text);
// The number reads as yyyyMMdd, yyyyMMddHHmm or yyyyMMddHHmmss, within ten years of `now`.
bool is_compact_date(int64_t number, WallTime now);

// Call it before time_until(). `name` is that of the option.
Result<void> check_due_time(const Value& value, std::string_view name, const EvalScope& scope);
// The same for a reader that recognises seconds since 1970.
Result<void> check_moment(const Value& value, std::string_view name, const EvalScope& scope);

}  // namespace drom::expr
