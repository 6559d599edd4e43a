// Parses when something is due: a duration ("5m", 300000) or a point in time (a time value,
// "2026-12-01T08:00:00+01:00", a number since 1970). Pure functions; any thread.
#pragma once

#include "drom/base/time.hpp"
#include "drom/base/value.hpp"

namespace drom {

// Parses a point in time: a time, a text in ISO 8601 form (UTC unless it has an offset), or a
// number of milliseconds or seconds since 1970.
Result<WallTime> to_moment(const Value& value);

// The wait for a duration or until a point in time; negative if that has passed. A number is a
// duration in milliseconds, unless it is large enough to be milliseconds since 1970. A number that
// could be seconds since 1970 is an error: guessing could be wrong by weeks.
Result<milliseconds> time_until(const Value& value, WallTime now);

}  // namespace drom
