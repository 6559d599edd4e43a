#include "expr/cron.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"

namespace drom::expr {
namespace {

namespace chrono = std::chrono;

struct Field {
  std::string_view title;
  int low, high;
  std::string_view names = {};  // three letters and a blank each, from `low`
};
constexpr std::string_view kDayNames = "SUN MON TUE WED THU FRI SAT ";
constexpr Field kSecond{"second", 0, 59}, kMinute{"minute", 0, 59}, kHour{"hour", 0, 23};
constexpr Field kDay{"day of the month", 1, 31}, kBeforeLast{"number after L-", 0, 30};
constexpr Field kMonth{"month", 1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC "};
constexpr Field kQuartzWeekday{"day of the week", 1, 7, kDayNames};
constexpr Field kWeekday{"day of the week", 0, 7, kDayNames};
constexpr Field kWeek{"number after #", 1, 5}, kYear{"year", 1970, 2199};
constexpr size_t kLastWeek = 5;
constexpr size_t kTextMax = 1000;

constexpr std::pair<std::string_view, std::string_view> kShortForms[] = {
    {"@YEARLY", "0 0 1 1 *"}, {"@ANNUALLY", "0 0 1 1 *"}, {"@MONTHLY", "0 0 1 * *"},
    {"@WEEKLY", "0 0 * * 0"}, {"@DAILY", "0 0 * * *"},    {"@MIDNIGHT", "0 0 * * *"},
    {"@HOURLY", "0 * * * *"}};

std::vector<std::string_view> split_fields(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> out;
  for (size_t end = 0; end != kNone; text.remove_prefix(end + 1)) {
    end = text.find_first_of(separators);
    out.push_back(text.substr(0, end));
  }
  return out;
}

bool has(const std::bitset<256>& set, int64_t bit) { return set[static_cast<size_t>(bit)]; }

}  // namespace

class CronParser {
 public:
  // Returns the first problem, or "".
  std::string read(std::string_view text, Cron::Weekdays weekdays, Cron& out) {
    for (const auto& [name, meaning] : kShortForms)
      if (text == name) text = meaning;
    // '+' is the blank of a URI, and people keep it in properties and parameters.
    std::vector<std::string_view> f = split_fields(text, " \t\r\n+");
    std::erase(f, "");
    const size_t count = f.size();
    if (count < 5 || count > 7) return "it has " + std::to_string(count) + " fields, not 5 to 7";
    if (count == 5) f.insert(f.begin(), "0");
    quartz_ = weekdays == Cron::Weekdays::by_syntax && (f[3] == "?" || f[5] == "?" || count == 7);
    spring_ = !quartz_ && count > 5;
    for (const size_t i : {3U, 5U})
      if (f[i] == "?") f[i] = "*";
    out.either_day_ = count == 5 && !f[3].starts_with('*') && !f[5].starts_with('*');
    out.seconds_ = list(f[0], kSecond);
    out.minutes_ = list(f[1], kMinute);
    out.hours_ = list(f[2], kHour);
    for (const std::string_view item : split_fields(f[3], ",")) day_of_month(item, out);
    out.months_ = list(f[4], kMonth);
    for (const std::string_view item : split_fields(f[5], ","))
      day_of_week(item, quartz_ ? kQuartzWeekday : kWeekday, out);
    out.years_ = list(count == 7 ? f[6] : "*", kYear);
    out.ignores_a_step_ = ignores_a_step_;
    return problem_;
  }

 private:
  // The distance from the field's lowest value.
  size_t value(std::string_view text, const Field& field) {
    if (const size_t at = field.names.find(text); text.size() == 3 && at != kNone) return at / 4;
    int number = 0;
    if (to_number(text, number) && number >= field.low && number <= field.high)
      return static_cast<size_t>(number - field.low);
    if (problem_.empty())
      problem_ = "the " + std::string(field.title) + " must be from " + std::to_string(field.low) +
                 " to " + std::to_string(field.high) + ", not '" + std::string(text) + "'";
    return 0;
  }

  // *, 5, 1-5 or 22-2, each with an optional /step.
  Cron::Set range(std::string_view text, const Field& field) {
    const int count = field.high - field.low + 1;
    const size_t cycle = field.names == kDayNames ? 7 : static_cast<size_t>(count);
    size_t slash = text.find('/');
    size_t step = slash == kNone ? 1 : value(text.substr(slash + 1), {"step", 1, count}) + 1;
    text = text.substr(0, slash);
    if (quartz_ && slash != kNone && !text.empty() && text[0] >= 'A') {
      ignores_a_step_ = true;
      slash = kNone;
      step = 1;
    }
    // Spring's week runs from Monday to Sunday, and that of a crontab from Sunday.
    const bool from_monday = spring_ && &field == &kWeekday;
    if (from_monday && text == "SUN") text = "7";
    size_t first = from_monday ? 1 : 0;
    size_t last = static_cast<size_t>(count) - 1;
    if (text != "*" && slash != 0) {
      const size_t dash = text.find('-');
      first = value(text.substr(0, dash), field);
      if (slash == kNone) last = first;
      if (dash != kNone) last = value(text.substr(dash + 1), field);
    }
    if (last < first && &field == &kYear && problem_.empty()) problem_ = "the years go backwards";
    if (last < first) last += cycle;
    Cron::Set out;
    for (size_t i = first; i <= last; i += step) out.set(i % cycle);
    return out;
  }

  Cron::Set list(std::string_view text, const Field& field) {
    Cron::Set out;
    for (const std::string_view item : split_fields(text, ",")) out |= range(item, field);
    return out;
  }

  void day_of_month(std::string_view text, Cron& out) {
    const bool workday = text.ends_with('W');
    if (workday) text.remove_suffix(1);
    if (text == "L") text = "L-0";
    if (text.starts_with("L-"))
      (workday ? out.workdays_before_last_ : out.days_before_last_)
          .set(value(text.substr(2), kBeforeLast));
    else if (workday)
      out.workdays_.set(value(text, kDay));
    else
      out.days_ |= range(text, kDay);
  }

  void day_of_week(std::string_view text, const Field& field, Cron& out) {
    if (text == "L") text = "SAT";
    if (const size_t hash = text.find('#'); hash != kNone) {
      out.weeks_[value(text.substr(0, hash), field) % 7].set(value(text.substr(hash + 1), kWeek));
    } else if (text.ends_with('L')) {
      out.weeks_[value(text.substr(0, text.size() - 1), field) % 7].set(kLastWeek);
    } else {
      const Cron::Set days = range(text, field);
      for (size_t day = 0; day < 7; ++day)
        if (days[day]) out.weeks_[day].set();
    }
  }

  bool quartz_ = false;
  bool spring_ = false;
  bool ignores_a_step_ = false;
  std::string problem_;
};

Result<Cron> Cron::parse(std::string_view text, std::string_view zone, Weekdays weekdays) {
  Result<std::shared_ptr<const TimeZone>> rules = TimeZone::named(zone);
  if (!rules)
    return Error(ErrorKind::config, rules.error().what, rules.error().hint, rules.error().cause);
  if (text.size() > kTextMax)
    return Error(ErrorKind::config, "the schedule is longer than 1000 bytes", "use ranges: 1-5");
  const std::string capitals = ascii_upper(text);
  Cron out;
  out.zone_ = std::move(*rules);
  std::string problem = CronParser().read(capitals, weekdays, out);
  if (problem.empty() && !out.next_local(Seconds())) problem = "no date matches it";
  if (problem.empty()) return out;
  return Error(ErrorKind::config, "the schedule '" + std::string(text) + "' is wrong: " + problem,
               "write [second] minute hour day month weekday [year], such as '30 6 * * MON-FRI'");
}

bool Cron::matches_day_of_month(chrono::sys_days day, int number, int last) const {
  if (has(days_, number - 1) || has(days_before_last_, last - number)) return true;
  // W moves a weekend day to the nearest Monday or Friday of the same month.
  for (int named = std::max(number - 2, 1); named <= std::min(number + 2, last); ++named) {
    if (!has(workdays_, named - 1) && !has(workdays_before_last_, last - named)) continue;
    const chrono::weekday weekday(day + chrono::days(named - number));
    int moved = named;
    if (weekday == chrono::Saturday) moved += named == 1 ? 2 : -1;
    if (weekday == chrono::Sunday) moved += named == last ? -2 : 1;
    if (moved == number) return true;
  }
  return false;
}

bool Cron::runs_on(chrono::sys_days day) const {
  const chrono::year_month_day date(day);
  if (!has(years_, int{date.year()} - kYear.low) || !months_[unsigned{date.month()} - 1])
    return false;
  const unsigned number{date.day()};
  const unsigned last{(date.year() / date.month() / chrono::last).day()};
  const auto& weeks = weeks_[chrono::weekday(day).c_encoding()];
  const bool in_week = weeks[(number - 1) / 7] || (weeks[kLastWeek] && number + 7 > last);
  const bool in_month = matches_day_of_month(day, static_cast<int>(number), static_cast<int>(last));
  return either_day_ ? in_week || in_month : in_week && in_month;
}

// The first matching local time, `from` included.
std::optional<Cron::Seconds> Cron::next_local(Seconds from) const {
  constexpr chrono::sys_days kEnd = chrono::year(kYear.high + 1) / 1 / 1;
  for (Seconds at = std::max(from, Seconds()); at < kEnd;) {
    const auto day = chrono::floor<chrono::days>(at);
    const int64_t second = (at - day).count();
    if (!runs_on(day))
      at = day + chrono::days(1);
    else if (!has(hours_, second / 3600))
      at += chrono::seconds(3600 - second % 3600);
    else if (!has(minutes_, second / 60 % 60))
      at += chrono::seconds(60 - second % 60);
    else if (!has(seconds_, second % 60))
      at += chrono::seconds(1);
    else
      return at;
  }
  return std::nullopt;
}

chrono::seconds Cron::offset(Seconds time) const {
  return chrono::seconds(zone_->at(time).seconds);
}

// The first second with another offset. No zone changes twice in a day.
std::optional<Cron::Seconds> Cron::first_change(Seconds after, Seconds until) const {
  const chrono::seconds before = offset(after);
  for (Seconds low = after; low < until; low += chrono::days(1)) {
    Seconds high = std::min<Seconds>(low + chrono::days(1), until);
    if (offset(high) == before) continue;
    while (high - low > chrono::seconds(1)) {
      const Seconds middle = low + (high - low) / 2;
      (offset(middle) == before ? low : high) = middle;
    }
    return high;
  }
  return std::nullopt;
}

std::optional<WallTime> Cron::next(WallTime time) const {
  const bool all_day = hours_.count() == 24;
  Seconds base = chrono::floor<chrono::seconds>(time);  // its offset applies to the search
  Seconds from = base + chrono::seconds(1);
  while (true) {
    const chrono::seconds shift = offset(base);
    const std::optional<Seconds> local = next_local(from + shift);
    if (!local) return std::nullopt;
    const Seconds found = *local - shift;
    // Changes that are far from both ends cannot skip or repeat a match.
    constexpr chrono::days kNear(3);
    if (found - base > 2 * kNear && !first_change(base, base + kNear)) {
      from = base = found - kNear;
    } else if (const std::optional<Seconds> change = first_change(base, found)) {
      if (!all_day && *local < *change + offset(*change)) return *change;
      from = base = *change;
    } else {
      const chrono::seconds earlier = offset(found - chrono::days(1));
      const bool repeated = earlier > shift && offset(*local - earlier) == earlier;
      if (all_day || !repeated) return found;
      base = found;
      from = found + chrono::seconds(1);
    }
  }
}

}  // namespace drom::expr
