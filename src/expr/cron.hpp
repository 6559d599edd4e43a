// A cron schedule in a time zone: five fields as in a crontab, or six or seven as in Quartz and
// Spring. Immutable; any thread.
#pragma once

#include <array>
#include <bitset>
#include <optional>

#include "expr/time_zone.hpp"

namespace drom::expr {

class Cron {
 public:
  enum class Weekdays : uint8_t {
    by_syntax,  // 1 is Sunday in a schedule with '?' or a year, as in Quartz; else it is Monday
    from_monday,
  };

  // Errors are of kind config.
  static Result<Cron> parse(std::string_view text, std::string_view zone,
                            Weekdays weekdays = Weekdays::by_syntax);

  // The first run after `time`; nullopt if there is none before the year 2200. A local time that a
  // clock change skips runs at the change, and one that it repeats runs the first time. A schedule
  // for all 24 hours follows elapsed time instead.
  std::optional<WallTime> next(WallTime time) const;

  // True if it has a step behind a name, as in MON/2, which Quartz does not read.
  bool ignores_a_step() const { return ignores_a_step_; }

 private:
  friend class CronParser;
  using Seconds = std::chrono::sys_seconds;
  using Set = std::bitset<256>;  // bit 0 is the lowest value of a field

  bool runs_on(std::chrono::sys_days day) const;
  bool matches_day_of_month(std::chrono::sys_days day, int number, int last) const;
  std::optional<Seconds> next_local(Seconds from) const;
  std::chrono::seconds offset(Seconds time) const;
  std::optional<Seconds> first_change(Seconds after, Seconds until) const;

  Set seconds_, minutes_, hours_, days_, months_, years_;
  Set days_before_last_;                 // L, L-3
  Set workdays_, workdays_before_last_;  // 15W; LW, L-3W
  std::array<std::bitset<6>, 7> weeks_;  // from Sunday: the first to fifth of a month, the last
  bool either_day_ = false;              // crontab: the day of the month or the day of the week
  bool ignores_a_step_ = false;
  std::shared_ptr<const TimeZone> zone_;
};

}  // namespace drom::expr
