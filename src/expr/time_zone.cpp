#include "expr/time_zone.hpp"

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

#include "base/text.hpp"
#include "base/to_number.hpp"

// libstdc++ asks for the folder of tzdata.zi, and has a copy for systems without that file. Its own
// answer is a path of the machine that has built it. A program can define this function too.
namespace __gnu_cxx {  // NOLINT(bugprone-reserved-identifier)
[[gnu::weak]] const char* zoneinfo_dir_override() {
  // lint: allow(environment) as the C library, which has no engine to ask either
  const char* const given = std::getenv("TZDIR");  // NOLINT(concurrency-mt-unsafe)
  return given && *given ? given : "/usr/share/zoneinfo";
}
}  // namespace __gnu_cxx

namespace drom::expr {
namespace {

// "+08:00", "+8", "+0800".
std::optional<int32_t> fixed_offset(std::string_view text) {
  if (!text.starts_with('+') && !text.starts_with('-')) return std::nullopt;
  std::vector<std::string_view> parts = fields_of(text.substr(1), ':');
  if (parts.size() == 1 && parts[0].size() == 4) parts = {text.substr(1, 2), text.substr(3)};
  int32_t seconds = 0, unit = 3600;
  for (const std::string_view part : parts) {
    uint8_t number = 0;
    if (unit == 0 || !to_number(part, number) || number > 59) return std::nullopt;
    seconds += number * std::exchange(unit, unit / 60);
  }
  if (seconds > 18 * 3600) return std::nullopt;
  return text[0] == '-' ? -seconds : seconds;
}

}  // namespace

std::shared_ptr<const TimeZone> TimeZone::utc() { return std::make_shared<TimeZone>(); }

size_t TimeZone::end_of_name(std::string_view text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos || text.find(':', colon + 1) != colon + 3) return colon;
  const bool has_minutes = text.substr(colon + 1, 2).find_first_not_of("0123456789") > 1;
  return has_minutes && text.find_first_of("+-") < colon ? colon + 3 : colon;
}

Result<std::shared_ptr<const TimeZone>> TimeZone::named(std::string_view name) {
  auto zone = std::make_shared<TimeZone>();
  const bool prefixed = name.starts_with("GMT") || name.starts_with("UTC");
  if (const auto offset = name == "GMT" ? 0 : fixed_offset(prefixed ? name.substr(3) : name)) {
    zone->fixed_ = {*offset, std::string(name)};
  } else if (name != "UTC" && name != "Z") {
    try {
      zone->rules_ = std::chrono::locate_zone(name);
    } catch (const std::runtime_error&) {
      return Error(ErrorKind::data, "there is no time zone '" + std::string(name) + "'",
                   "write it like Europe/Paris, UTC or GMT+8", LoadCause::absent);
    }
  }
  return std::shared_ptr<const TimeZone>(std::move(zone));
}

TimeZone::Offset TimeZone::at(WallTime time) const {
  using namespace std::chrono;
  if (!rules_) return fixed_;
  // The library would compute and keep each change up to that time. The calendar repeats in 400 years.
  constexpr sys_seconds kFar = sys_days(2100y / 1 / 1), kEarly = sys_days(1600y / 1 / 1);
  const sys_seconds exact = floor<seconds>(time);
  sys_info info =
      rules_->get_info(exact > kFar ? kFar + (exact - kFar) % years(400) : std::max(exact, kEarly));
  return {static_cast<int32_t>(info.offset.count()), std::move(info.abbrev)};
}

}  // namespace drom::expr
