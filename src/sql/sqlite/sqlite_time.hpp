// SQLite has no type for times; programs store texts in several formats, or numbers. The SQL
// function drom_time(x) makes them comparable: it returns microseconds since 1970, or null for
// other values. drom_utc(x, zone) turns a text without an offset into UTC and leaves other values
// as they are; it is null for an unknown zone.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "drom/base/time.hpp"

struct sqlite3;

namespace drom::sql {

// "2026-11-30 12:00:00.123Z": as text it compares correctly with results of SQLite's own functions.
std::string to_sqlite(WallTime time);

// Reads ISO 8601 (UTC without an offset), a Julian day, and seconds, milli-, micro- or nanoseconds
// since 1970. `infinity` is the end of the year 9999.
std::optional<int64_t> microseconds_of(std::string_view text);
std::optional<int64_t> microseconds_of(double number);

void add_time_function(sqlite3* db);

}  // namespace drom::sql
