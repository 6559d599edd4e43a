#include "expr/calendar.hpp"

#include <algorithm>
#include <charconv>

#include "base/text.hpp"
#include "expr/time_parse.hpp"

namespace drom::expr {
namespace {

constexpr int64_t kYearsMax = 10'000;

TimeSettings settings_of(const ZonePtr& zone) {
  return {.zone = zone, .at_change = TimeSettings::AtChange::later, .first_year = {}};
}

Result<WallTime> add_period(WallTime from, std::string_view period, const ZonePtr& zone) {
  const Error bad(ErrorKind::data, "'" + std::string(period.substr(0, 60)) + "' is no period",
                  "write it like P1Y, P3M, P2W or P1DT12H");
  if (!period.starts_with('P') || period.size() == 1) return bad;
  period.remove_prefix(1);
  const auto take = [&period](char unit) -> int64_t {
    uint32_t number = 0;
    const char* const last = period.data() + period.size();
    const auto [end, error] = std::from_chars(std::to_address(period.begin()), last, number);
    if (error != std::errc() || end == last || *end != unit) return 0;
    period = {end + 1, last};
    return number;
  };
  const int64_t years = take('Y'), months = take('M'), weeks = take('W'), days = take('D');
  Result<milliseconds> clock = milliseconds(0);
  if (!period.empty()) clock = parse_duration("P" + std::string(period));
  if (!clock || (!period.empty() && period[0] != 'T') || *clock > std::chrono::years(kYearsMax))
    return bad;
  Result<WallTime> out = add_calendar(from, (12 * years) + months, (7 * weeks) + days, zone);
  if (out) *out += *clock;
  return out;
}

}  // namespace

Result<WallTime> add_calendar(WallTime time, int64_t months, int64_t days, const ZonePtr& zone) {
  namespace chrono = std::chrono;
  if (months == 0 && days == 0) return time;
  if (std::abs(months) > 12 * kYearsMax || std::abs(days) > 366 * kYearsMax)
    return Error(ErrorKind::data, "the period is longer than 10,000 years");
  const WallTime local = time + chrono::seconds(zone->at(time).seconds);
  const chrono::sys_days midnight = chrono::floor<chrono::days>(local);
  chrono::year_month_day date = chrono::year_month_day(midnight) + chrono::months(months);
  if (!date.ok()) date = date.year() / date.month() / chrono::last;
  return from_local_time(chrono::sys_days(date) + chrono::days(days) + (local - midnight),
                         settings_of(zone));
}

Result<WallTime> calendar_moment(std::string_view text, WallTime now, const ZonePtr& zone) {
  if (text.starts_with('P')) return add_period(now, text, zone);
  const size_t slash = text.ends_with(']') ? kNone : text.rfind("/P");
  Result<WallTime> start = parse_iso_time(text.substr(0, slash), settings_of(zone));
  return start && slash != kNone ? add_period(*start, text.substr(slash + 1), zone) : start;
}

}  // namespace drom::expr
