// Months and days as the clocks of a zone count them. Errors are ErrorKind::data. Pure; any thread.
#pragma once

#include "expr/time_zone.hpp"

namespace drom::expr {

using ZonePtr = std::shared_ptr<const TimeZone>;

// Keeps the time of day. A day that the month lacks becomes its last day, and a time that the zone
// skips or repeats becomes the later one.
Result<WallTime> add_calendar(WallTime time, int64_t months, int64_t days, const ZonePtr& zone);

// Reads a period of ISO 8601 from `now` ("P1M"), a time, or a period from a time
// ("2027-01-31T09:00/P2M"). A time without an offset is one of the zone.
Result<WallTime> calendar_moment(std::string_view text, WallTime now, const ZonePtr& zone);

}  // namespace drom::expr
