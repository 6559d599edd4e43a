#include "expr/date_pattern.hpp"

#include <algorithm>
#include <cstdlib>

#include "base/text.hpp"

namespace drom::expr {
namespace {

using namespace std::chrono;

constexpr std::string_view kLetters = "GyYMLwWDdFEuaHkKhmsSzZX";

// A local date and time in one zone.
struct Local {
  year_month_day date;
  sys_days day;
  int hour, minute, second, millisecond;
  TimeZone::Offset offset;
  int year() const { return static_cast<int>(date.year()); }
  unsigned month() const { return static_cast<unsigned>(date.month()); }
  unsigned weekday_from_sunday() const { return weekday(day).c_encoding(); }
};

Local to_local(WallTime time, const TimeZone& zone) {
  Local out{};
  out.offset = zone.at(time);
  const WallTime shifted = time + seconds(out.offset.seconds);
  out.day = floor<days>(shifted);
  out.date = year_month_day(out.day);
  const int64_t ms = duration_cast<milliseconds>(shifted - out.day).count();
  out.millisecond = static_cast<int>(ms % 1000);
  out.second = static_cast<int>(ms / 1000 % 60);
  out.minute = static_cast<int>(ms / 60000 % 60);
  out.hour = static_cast<int>(ms / 3600000);
  return out;
}

void append_number(std::string& out, int64_t value, size_t width) {
  if (value < 0) out += '-';
  out += zero_padded(static_cast<uint64_t>(std::abs(value)), width);
}

void append_name(std::string& out, std::string_view name, size_t count) {
  out += count >= 4 ? name : name.substr(0, 3);
}

void append_year(std::string& out, int year, size_t count) {
  if (count == 2) {
    append_number(out, (year % 100 + 100) % 100, 2);
  } else {
    append_number(out, year, count);
  }
}

// Weeks as in the US calendar, SimpleDateFormat's default: they begin on Sunday, and the week of
// January 1st is the first.
int week_of_year(const Local& t, int& week_year) {
  week_year = t.year();
  const auto first_week = [](int year) {
    const sys_days january1 = std::chrono::year(year) / January / 1;
    return january1 - days(weekday(january1).c_encoding());
  };
  if (t.day >= first_week(week_year + 1)) ++week_year;
  return static_cast<int>((t.day - first_week(week_year)).count()) / 7 + 1;
}

void append_offset(std::string& out, int32_t offset, std::string_view separator,
                   bool with_minutes) {
  out += offset < 0 ? '-' : '+';
  const int32_t size = std::abs(offset);
  append_number(out, size / 3600, 2);
  if (!with_minutes) return;
  out += separator;
  append_number(out, size / 60 % 60, 2);
}

void append_zone(std::string& out, char letter, size_t count, const TimeZone::Offset& offset) {
  if (letter == 'z') {
    out += offset.name;
  } else if (letter == 'Z') {
    append_offset(out, offset.seconds, "", true);
  } else if (offset.seconds == 0) {
    out += 'Z';
  } else {
    append_offset(out, offset.seconds, count >= 3 ? ":" : "", count >= 2);
  }
}

void append_day(std::string& out, char letter, size_t count, const Local& t) {
  const unsigned day = static_cast<unsigned>(t.date.day());
  const unsigned sunday_based = t.weekday_from_sunday();
  switch (letter) {
    case 'd': return append_number(out, day, count);
    case 'D':
      return append_number(out, (t.day - sys_days(t.date.year() / January / 1)).count() + 1, count);
    case 'F': return append_number(out, (day - 1) / 7 + 1, count);
    case 'E': return append_name(out, kWeekdayNames[sunday_based], count);
    case 'u': return append_number(out, sunday_based == 0 ? 7 : sunday_based, count);
    default: {  // W: the week of the month, beginning on Sundays
      const sys_days first = t.date.year() / t.date.month() / 1;
      const unsigned shift = weekday(first).c_encoding();
      return append_number(out, (day - 1 + shift) / 7 + 1, count);
    }
  }
}

void append_field(std::string& out, char letter, size_t count, const Local& t) {
  int week_year = 0;
  switch (letter) {
    case 'G': out += t.year() > 0 ? "AD" : "BC"; return;
    case 'y': return append_year(out, t.year(), count);
    case 'Y': week_of_year(t, week_year); return append_year(out, week_year, count);
    case 'w': return append_number(out, week_of_year(t, week_year), count);
    case 'M':
    case 'L':
      if (count >= 3) return append_name(out, kMonthNames[t.month() - 1], count);
      return append_number(out, t.month(), count);
    case 'a': out += t.hour < 12 ? "AM" : "PM"; return;
    case 'H': return append_number(out, t.hour, count);
    case 'k': return append_number(out, t.hour == 0 ? 24 : t.hour, count);
    case 'K': return append_number(out, t.hour % 12, count);
    case 'h': return append_number(out, t.hour % 12 == 0 ? 12 : t.hour % 12, count);
    case 'm': return append_number(out, t.minute, count);
    case 's': return append_number(out, t.second, count);
    case 'S': return append_number(out, t.millisecond, count);
    case 'z':
    case 'Z':
    case 'X': return append_zone(out, letter, count, t.offset);
    default: return append_day(out, letter, count, t);
  }
}

}  // namespace

Result<DatePattern> DatePattern::parse(std::string_view pattern, size_t& bad_offset) {
  DatePattern out;
  const auto literal = [&](char c) {
    if (out.parts_.empty() || out.parts_.back().letter != 0) out.parts_.emplace_back();
    out.parts_.back().literal += c;
  };
  bool quoted = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    if (c == '\'') {
      if (i + 1 < pattern.size() && pattern[i + 1] == '\'') {
        literal('\'');
        ++i;
      } else {
        quoted = !quoted;
        bad_offset = i;
      }
    } else if (quoted || !is_ascii_letter(c)) {
      literal(c);
    } else if (kLetters.find(c) == std::string_view::npos) {
      bad_offset = i;
      return Error(ErrorKind::data, "'" + std::string(1, c) + "' is no letter of a date pattern",
                   "use yyyy MM dd HH mm ss SSS XXX; other text stands in single quotes");
    } else if (out.parts_.empty() || out.parts_.back().letter != c) {
      out.parts_.push_back({c, 1, {}});
    } else if (++out.parts_.back().count > 64) {
      bad_offset = i;
      return Error(ErrorKind::data, "the date pattern repeats a letter too often");
    }
  }
  if (quoted) return Error(ErrorKind::data, "the date pattern has no closing quote");
  // The weekday of SimpleDateFormat has one digit. For DateTimeFormatter, u is the year.
  if (!out.has_any("yY"))
    for (Part& part : out.parts_)
      if (part.letter == 'u' && (part.count == 4 || (part.count > 1 && out.has_any("ML"))))
        part.letter = 'y';
  return out;
}

std::string DatePattern::format(WallTime time, const TimeZone& zone) const {
  const Local local = to_local(time, zone);
  std::string out;
  for (const Part& part : parts_) {
    if (part.letter == 0) {
      out += part.literal;
    } else {
      append_field(out, part.letter, part.count, local);
    }
  }
  return out;
}

bool DatePattern::has_any(std::string_view letters) const {
  return std::ranges::any_of(parts_, [&](const Part& part) {
    return letters.find(part.letter) != std::string_view::npos;
  });
}

bool DatePattern::claims_utc() const {
  return has_any("HhKk") && !has_any("zZX") && std::ranges::any_of(parts_, [](const Part& part) {
           return is_among(trim(part.literal), {"Z", "UTC", "GMT"});
         });
}

Result<void> DatePattern::check_letters() const {
  const auto mistake = [](const char* what, const char* hint) {
    return Error(ErrorKind::data, std::string("in a date pattern, ") + what, hint);
  };
  if (has_any("D") && has_any("ML") && !has_any("d"))
    return mistake("D is the day of the year", "write dd for the day of the month");
  if (has_any("y") && has_any("m") && !has_any("MLDw"))
    return mistake("m is the minute", "write MM for the month");
  if (has_any("S") && has_any("Hm") && !has_any("s"))
    return mistake("S is the millisecond", "write ss for the second");
  if (has_any("h") && has_any("d") && !has_any("aH"))
    return mistake("h is the hour from 1 to 12", "write HH, or add the letter a for AM and PM");
  for (size_t i = 2; i < parts_.size(); ++i) {
    const Part& part = parts_[i];
    if (part.letter == 'M' && parts_[i - 1].literal == ":" && parts_[i - 2].letter == 'H')
      return mistake("M is the month", "write mm for the minute");
    if (part.letter == 'S' && parts_[i - 1].literal == "." && part.count != 3)
      return mistake("S counts milliseconds, which are a fraction only with three digits",
                     "write SSS, or SSS000 for six digits");
  }
  return {};
}

size_t find_week_year(std::string_view text) {
  for (size_t at = text.find("{date"); at != kNone; at = text.find("{date", at + 1)) {
    // date:COMMAND:PATTERN, date-with-timezone:COMMAND:ZONE:PATTERN
    const bool zoned = text.substr(at + 1).starts_with("date-with-timezone:");
    size_t begin = at;
    for (int colons = zoned ? 3 : 2; colons > 0 && begin != kNone; --colons)
      begin = text.find(':', begin + 1);
    const size_t end = text.find('}', at);
    if (begin == kNone || begin > end) continue;
    size_t year = kNone;
    bool quoted = false, week = false;
    for (size_t i = begin; i < std::min(end, text.size()); ++i) {
      if (text[i] == '\'') quoted = !quoted;
      if (!quoted && text[i] == 'Y' && year == kNone) year = i;
      week = week || (!quoted && text[i] == 'w');
    }
    if (year != kNone && !week) return year;
  }
  return kNone;
}

}  // namespace drom::expr
