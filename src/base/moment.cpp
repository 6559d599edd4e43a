#include "base/moment.hpp"

namespace drom {
namespace {

using std::chrono::seconds;

// As milliseconds since 1970 this is the year 1973, as a duration more than three years, as seconds
// since 1970 the year 5138: it separates the readings.
constexpr int64_t kMillisecondsFrom = 100'000'000'000;
constexpr int64_t kYear10000Ms = 253'402'300'800'000;
// The plausible range for seconds since 1970: from yesterday to a year from now.
constexpr seconds kPast = std::chrono::hours(24);
constexpr seconds kFuture = std::chrono::days(366);
constexpr int64_t kHourMs = 3'600'000;

constexpr const char* kForms =
    "write a duration like 30m, or a moment like 2026-12-01T08:00:00+01:00";

Error unreadable(const Value& value, const char* what, const char* hint) {
  constexpr size_t kShownMax = 60;
  std::string text = value.is_bytes() ? std::string(value.letters()) : value.to_text();
  if (text.size() > kShownMax) text = text.substr(0, kShownMax) + "...";
  return Error(ErrorKind::data, "'" + text + "' is no " + what, hint);
}

bool may_be_seconds(int64_t number, WallTime now) {
  if (number % kHourMs == 0) return false;  // whole hours indicate a duration, e.g. 21 days
  const WallTime moment{seconds(number)};
  return moment > now - kPast && moment < now + kFuture;
}

milliseconds until(WallTime moment, WallTime now) {
  return std::chrono::ceil<milliseconds>(moment - now);
}

}  // namespace

Result<WallTime> to_moment(const Value& value) {
  if (const WallTime* time = value.as_time()) return *time;
  const char* const hint = "write it like 2026-12-01T08:00:00+01:00, or as milliseconds since 1970";
  const std::optional<int64_t> number = value.to_int();
  if (!number) {
    Result<WallTime> time = parse_iso8601(value.letters());
    return time ? time : unreadable(value, "time", hint);
  }
  if (*number < 0 || *number >= kYear10000Ms) return unreadable(value, "time since 1970", hint);
  if (*number < kMillisecondsFrom) return WallTime(seconds(*number));
  return WallTime(milliseconds(*number));
}

Result<milliseconds> time_until(const Value& value, WallTime now) {
  if (const WallTime* time = value.as_time()) return until(*time, now);
  const std::optional<int64_t> number = value.to_int();
  if (number && *number >= kMillisecondsFrom) {
    Result<WallTime> moment = to_moment(value);
    if (!moment) return std::move(moment.error());
    return until(*moment, now);
  }
  if (number && may_be_seconds(*number, now))
    return Error(ErrorKind::data,
                 "'" + std::to_string(*number) + "' may be " + to_string(milliseconds(*number)) +
                     " or " + to_iso8601(WallTime(seconds(*number))),
                 "write a duration with its unit, and a moment in milliseconds since 1970 or like "
                 "2026-12-01T08:00:00+01:00");
  if (number) return milliseconds(*number);
  const std::string_view text = value.letters();
  const Result<milliseconds> duration = parse_duration(text);
  if (duration) return duration;
  const Result<WallTime> moment = parse_iso8601(text);
  if (moment) return until(*moment, now);
  return unreadable(value, "duration and no moment", kForms);
}

}  // namespace drom
