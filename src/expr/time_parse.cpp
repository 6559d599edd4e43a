#include "expr/time_parse.hpp"

#include "base/text.hpp"
#include "expr/node.hpp"

namespace drom::expr {
namespace {

constexpr const char* kNameZone =
    "add the zone as the third argument, such as 'UTC' or 'Europe/Paris'";

// One letter for all that state the same thing.
char field_letter(char letter) {
  if (letter == 'k' || letter == 'K' || letter == 'h') return 'H';
  if (letter == 'z' || letter == 'Z') return 'X';
  if (letter == 'u') return 'E';
  return letter == 'L' ? 'M' : letter;
}

bool is_number_part(const DatePattern::Part& part) {
  if (field_letter(part.letter) == 'M') return part.count < 3;
  return std::string_view("ydDuHkKhmsS").find(part.letter) != kNone;
}

// The fields of one text, in the order of a pattern.
struct TimeFields {
  std::string_view rest;
  int year = 0, month = 1, day = 1, day_of_year = 0;
  int hour = -1, afternoon = 0, minute = 0, second = 0, micros = 0;
  int weekday = -1;  // Sunday is 0 or 7
  std::optional<int> offset_seconds = {};
  std::string_view zone_name = {};

  bool skip(std::string_view word) {
    if (!iequals(rest.substr(0, word.size()), word)) return false;
    rest.remove_prefix(word.size());
    return true;
  }

  bool number(size_t digits_min, size_t digits_max, int low, int high, int& out) {
    size_t size = 0;
    for (out = 0; size < std::min(std::max(digits_min, digits_max), rest.size()) &&
                  is_digit(rest[size]) && out <= high;
         ++size)
      out = out * 10 + (rest[size] - '0');
    rest.remove_prefix(size);
    return size >= digits_min && out >= low && out <= high;
  }

  bool name(std::span<const std::string_view> names, int first, int& out) {
    out = first;
    for (const std::string_view one : names) {
      if (skip(one) || skip(one.substr(0, 3))) return true;
      ++out;
    }
    return false;
  }

  bool fraction(size_t digits_max) {
    size_t size = 0;
    for (int unit = 100'000; size < std::min(digits_max, rest.size()) && is_digit(rest[size]);
         unit /= 10)
      micros += (rest[size++] - '0') * unit;
    rest.remove_prefix(size);
    return size > 0;
  }

  // Z, GMT, +01, +0100, GMT+01:00, CET
  bool zone() {
    const bool utc = skip("GMT") || skip("UTC") || skip("Z");
    if (utc) offset_seconds = 0;
    const bool west = skip("-");
    if (west || skip("+")) {
      int hours = 0, minutes = 0;
      if (!number(utc ? 1 : 2, 2, 0, 18, hours)) return false;
      if ((skip(":") || (!rest.empty() && is_digit(rest[0]))) && !number(2, 2, 0, 59, minutes))
        return false;
      offset_seconds = (west ? -60 : 60) * (hours * 60 + minutes);
    }
    if (offset_seconds) return true;
    zone_name = rest.substr(0, rest.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ"));
    return !zone_name.empty() && skip(zone_name);
  }

  bool hour_from(int first, int hours, size_t digits) {
    if (!number(digits, 2, first, first + hours - 1, hour)) return false;
    hour %= hours;
    return true;
  }

  bool read(const DatePattern::Part& part, const TimeSettings& settings) {
    constexpr std::string_view kHalves[] = {"AM", "PM"};
    const size_t count = part.count;
    switch (part.letter) {
      case 0: return skip(part.literal);
      case 'y':
        if (count != 2) return number(4, count, 1, 9999, year);
        if (!number(2, 2, 0, 99, year)) return false;
        year = *settings.first_year + (year + 100 - *settings.first_year % 100) % 100;
        return true;
      case 'M':
      case 'L': return count >= 3 ? name(kMonthNames, 1, month) : number(count, 2, 1, 12, month);
      case 'd': return number(count, 2, 1, 31, day);
      case 'D': return number(count, 3, 1, 366, day_of_year);
      case 'E': return name(kWeekdayNames, 0, weekday);
      case 'u': return number(count, 1, 1, 7, weekday);
      case 'a': return name(kHalves, 0, afternoon);
      case 'H': return hour_from(0, 24, count);
      case 'k': return hour_from(1, 24, count);
      case 'K': return hour_from(0, 12, count);
      case 'h': return hour_from(1, 12, count);
      case 'm': return number(count, 2, 0, 59, minute);
      case 's': return number(count, 2, 0, 59, second);
      case 'S': return fraction(count);
      default: return zone();
    }
  }
};

// `local` is what the clocks of the zone show, and `name` the abbreviation beside it, if any.
Result<WallTime> from_clocks(WallTime local, bool date_only, std::string_view name,
                             const TimeSettings& settings) {
  if (!settings.zone) return data_error("the time has no offset, and no zone is named", kNameZone);
  constexpr std::chrono::hours kDay(24);
  const auto offset_at = [&](WallTime time) {
    return std::chrono::seconds(settings.zone->at(time).seconds);
  };
  const auto fits = [&](WallTime time) {
    return time + offset_at(time) == local &&
           (name.empty() || settings.zone->at(time).name == name);
  };
  // No offset exceeds a day, so these are the offsets on both sides of a change nearby.
  const WallTime by_old = local - offset_at(local - kDay), by_new = local - offset_at(local + kDay);
  const bool old_fits = fits(by_old), new_fits = by_new != by_old && fits(by_new);
  if (old_fits != new_fits) return old_fits ? by_old : by_new;
  if (!old_fits && !name.empty())
    return data_error("the zone has another abbreviation at that time");
  // This is the first moment of the day, unless the zone has skipped all of it.
  if (date_only && by_old - by_new < kDay) return by_old;
  if (settings.at_change == TimeSettings::AtChange::earlier) return std::min(by_old, by_new);
  if (settings.at_change == TimeSettings::AtChange::later) return std::max(by_old, by_new);
  return data_error(old_fits ? "the time occurs twice in the zone, because its clocks go back"
                             : "the time does not exist in the zone, because its clocks go forward",
                    "add 'earlier' or 'later' after the zone");
}

// Adds the separators that 20260305T143000Z lacks, and drops the [Europe/Berlin] that Java writes
// behind an offset. Eight digits alone stay as they are, since they can be any number.
std::string in_extended_format(std::string_view text) {
  constexpr size_t kBasicDate = 8;
  if (const std::string_view bare = text.substr(0, text.find('['));
      text.ends_with(']') && has_iso_offset(bare))
    text = bare;
  std::string out(text);
  if (text.find_first_not_of("0123456789") != kBasicDate || text[kBasicDate] != 'T') return out;
  const size_t clock = std::min(text.find_first_not_of("0123456789", kBasicDate + 1), text.size());
  for (size_t at = clock - 2; at > kBasicDate + 1; at -= 2) out.insert(at, ":");
  return out.insert(6, "-").insert(4, "-");
}

}  // namespace

Result<WallTime> from_local_time(WallTime local, const TimeSettings& settings) {
  return from_clocks(local, false, {}, settings);
}

Result<void> check_time_pattern(const DatePattern& pattern, const TimeSettings& settings) {
  constexpr const char* kUsual = "the usual letters are yyyy-MM-dd HH:mm:ss.SSS XXX";
  std::string fields;
  const auto has = [&](char letter) { return fields.find(letter) != kNone; };
  bool twelve_hours = false, open_width = false;
  for (const DatePattern::Part& part : pattern.parts()) {
    if (open_width && is_number_part(part))
      return data_error("the pattern does not show where a number ends",
                        "write a letter for each digit, as in yyyyMMdd");
    open_width = is_number_part(part) && part.count < (part.letter == 'D' ? 3 : 2);
    if (part.letter == 0) continue;
    const std::string letter(1, part.letter);
    if (std::string_view("GYwWF").find(part.letter) != kNone)
      return data_error("the letter " + letter + " cannot be parsed", kUsual);
    if (has(field_letter(part.letter)))
      return data_error("the pattern has the field " + letter + " twice", kUsual);
    if (part.letter == 'y' && part.count == 2 && !settings.first_year)
      return data_error("yy does not state the century",
                        "add the first possible year after the zone: 2000 means 2000 to 2099");
    fields += field_letter(part.letter);
    twelve_hours = twelve_hours || part.letter == 'h' || part.letter == 'K';
  }
  if (!has('y') || has('M') != has('d') || has('d') == has('D'))
    return data_error("the pattern needs a year, a month and a day", kUsual);
  if ((has('m') && !has('H')) || (has('s') && !has('m')) || (has('S') && !has('s')))
    return data_error("the pattern skips the hour, the minute or the second", kUsual);
  if (twelve_hours != has('a'))
    return data_error("the hours 1 to 12 and AM or PM need each other", "write HH:mm or hh:mm a");
  if (!has('X') && !settings.zone)
    return data_error("the pattern has no offset, and no zone is named", kNameZone);
  return {};
}

Result<WallTime> parse_time(std::string_view text, const DatePattern& pattern,
                            const TimeSettings& settings) {
  namespace chrono = std::chrono;
  TimeFields in{text};
  for (const DatePattern::Part& part : pattern.parts()) {
    const size_t position = text.size() - in.rest.size() + 1;
    if (!in.read(part, settings))
      return data_error("the text does not fit '" + part.literal +
                        std::string(part.count, part.letter) + "' of the pattern at position " +
                        std::to_string(position));
  }
  if (!in.rest.empty()) return data_error("the text is longer than the pattern");
  const chrono::year_month_day date = chrono::year(in.year) / in.month / in.day;
  if (!date.ok() || (in.day_of_year == 366 && !date.year().is_leap()))
    return data_error("the calendar has no such day");
  const chrono::sys_days day =
      chrono::sys_days(date) + chrono::days(std::max(in.day_of_year - 1, 0));
  if (in.weekday >= 0 && chrono::weekday(static_cast<unsigned>(in.weekday)) != chrono::weekday(day))
    return data_error("the date is on another day of the week");
  const WallTime local = day + chrono::hours(std::max(in.hour, 0) + 12 * in.afternoon) +
                         chrono::minutes(in.minute) + chrono::seconds(in.second) +
                         microseconds(in.micros);
  if (in.offset_seconds) return local - chrono::seconds(*in.offset_seconds);
  return from_clocks(local, in.hour < 0, in.zone_name, settings);
}

Result<WallTime> parse_iso_time(std::string_view written, const TimeSettings& settings) {
  const std::string text = in_extended_format(written);
  const Result<WallTime> time = parse_iso8601(text);
  if (!time) return data_error("the text is no valid ISO 8601 time", time.error().hint);
  if (has_iso_offset(text)) return time;
  return from_clocks(*time, text.find(':') == kNone, {}, settings);
}

}  // namespace drom::expr
