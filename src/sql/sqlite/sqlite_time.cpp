#include "sql/sqlite/sqlite_time.hpp"

#include <sqlite3.h>

#include <cmath>
#include <map>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "expr/time_zone.hpp"

namespace drom::sql {
namespace {

constexpr double kJulianEnd =
    5'373'484.5;  // end of the year 9999; the limit of SQLite's modifier `auto`
constexpr double kJulianOf1970 = 2'440'587.5;
constexpr int64_t kFirst = -62'135'596'800'000'000;  // 0001-01-01
constexpr int64_t kLast = 253'402'300'799'999'999;   // the end of 9999
constexpr double kSecondsEnd = 253'402'300'800;  // the year 10000 in seconds, 1978 in milliseconds

std::string_view text_of(sqlite3_value* value) {
  const auto* const text = reinterpret_cast<const char*>(sqlite3_value_text(value));
  return {text, static_cast<size_t>(sqlite3_value_bytes(value))};
}

void drom_time(sqlite3_context* context, int, sqlite3_value** values) {
  std::optional<int64_t> time;
  switch (sqlite3_value_type(values[0])) {
    case SQLITE_INTEGER:
    case SQLITE_FLOAT: time = microseconds_of(sqlite3_value_double(values[0])); break;
    case SQLITE_TEXT: time = microseconds_of(text_of(values[0])); break;
    default: break;
  }
  if (time)
    sqlite3_result_int64(context, *time);
  else
    sqlite3_result_null(context);
}

// A local time that occurs twice is the earlier one, so that no event waits an hour too long.
WallTime moment_in(const expr::TimeZone& zone, WallTime local) {
  const std::chrono::seconds before(zone.at(local - std::chrono::days(1)).seconds);
  const std::chrono::seconds actual(zone.at(local - before).seconds);
  return local - actual;
}

using KnownZones = std::map<std::string, std::shared_ptr<const expr::TimeZone>, std::less<>>;

void drom_utc(sqlite3_context* context, int, sqlite3_value** values) {
  KnownZones& zones = *static_cast<KnownZones*>(sqlite3_user_data(context));
  const std::string_view name = text_of(values[1]);
  auto zone = zones.find(name);
  if (zone == zones.end()) {
    Result<std::shared_ptr<const expr::TimeZone>> read = expr::TimeZone::named(name);
    if (!read) return sqlite3_result_null(context);
    zone = zones.emplace(name, std::move(*read)).first;
  }
  if (sqlite3_value_type(values[0]) != SQLITE_TEXT) return sqlite3_result_value(context, values[0]);
  constexpr size_t kDateSize = 10;
  const std::string_view text = trim(text_of(values[0]), " \t\r\n");
  const Result<WallTime> local = parse_iso8601(text);
  if (!local || text.find_first_of("Zz+-", kDateSize) != std::string_view::npos)
    return sqlite3_result_value(context, values[0]);
  const std::string moment = to_iso8601(moment_in(*zone->second, *local));
  sqlite3_result_text64(context, moment.data(), moment.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

}  // namespace

std::string to_sqlite(WallTime time) {
  std::string out = to_iso8601(time);
  if (const size_t t = out.find('T'); t != std::string::npos) out[t] = ' ';
  return out;
}

std::optional<int64_t> microseconds_of(double number) {
  if (std::isnan(number)) return std::nullopt;
  if (number >= 0 && number < kJulianEnd) return std::llround((number - kJulianOf1970) * 86'400e6);
  double seconds = number;
  while (std::fabs(seconds) >= kSecondsEnd && std::isfinite(seconds)) seconds /= 1000;
  if (!std::isfinite(seconds)) return seconds > 0 ? kLast : kFirst;
  return std::llround(seconds * 1e6);
}

std::optional<int64_t> microseconds_of(std::string_view text) {
  text = trim(text, " \t\r\n");
  double number = 0;
  if (to_number(text, number)) return microseconds_of(number);
  const Result<WallTime> time = parse_iso8601(text);
  if (!time) return std::nullopt;
  return time->time_since_epoch().count();
}

void add_time_function(sqlite3* db) {
  sqlite3_create_function_v2(db, "drom_time", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr,
                             drom_time, nullptr, nullptr, nullptr);
  sqlite3_create_function_v2(db, "drom_utc", 2, SQLITE_UTF8, new KnownZones, drom_utc, nullptr,
                             nullptr, [](void* zones) { delete static_cast<KnownZones*>(zones); });
}

}  // namespace drom::sql
