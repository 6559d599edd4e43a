#include "expr/date_function.hpp"

#include "base/text.hpp"
#include "expr/calendar.hpp"
#include "expr/convert.hpp"
#include "expr/references.hpp"
#include "expr/scan.hpp"
#include "expr/suggest.hpp"
#include "expr/time_guess.hpp"
#include "expr/variables.hpp"

namespace drom::expr {
namespace {

using Source = DateCommand::Source;

struct SourceName {
  std::string_view text;
  Source source;
  bool named = false;
};
constexpr SourceName kSources[] = {
    {"now", Source::now},
    {"millis", Source::millis},
    {"exchangeCreated", Source::created},
    {"file", Source::file},
    {"in.header.", Source::header, true},
    {"header.", Source::header, true},
    {"variable.", Source::variable, true},
    {"exchangeProperty.", Source::property, true},
};

// `now + 1h` as `now+1h`.
std::string without_blanks_at_signs(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool sign = c == '+' || c == '-';
    while (sign && out.ends_with(' ')) out.pop_back();
    if (c != ' ' || !(out.ends_with('+') || out.ends_with('-'))) out += c;
  }
  return out;
}

// Where the offsets begin: the last run of [+-]digits-and-units at the end of the text.
size_t offsets_begin(std::string_view text) {
  size_t begin = text.size(), at = text.size();
  while (at > 0) {
    const char c = text[at - 1];
    if (c == '+' || c == '-') {
      if (at == text.size() || !is_digit(text[at])) break;
      begin = at - 1;
    } else if (!is_digit(c) && std::string_view("Mdhms").find(c) == std::string_view::npos) {
      break;
    }
    --at;
  }
  return begin;
}

bool add_offsets(std::string_view text, milliseconds& total, int64_t& months) {
  while (!text.empty()) {
    const bool minus = text[0] == '-';
    const size_t end = std::min(text.find_first_of("+-", 1), text.size());
    if (const std::optional<int64_t> count = Value(text.substr(1, end - 2)).to_int();
        text[end - 1] == 'M' && count && *count <= INT32_MAX) {
      months += minus ? -*count : *count;
      text.remove_prefix(end);
      continue;
    }
    const Result<milliseconds> part = parse_duration(text.substr(1, end - 1));
    int64_t sum = 0;
    if (!part ||
        __builtin_add_overflow(total.count(), minus ? -part->count() : part->count(), &sum))
      return false;
    total = milliseconds(sum);
    text.remove_prefix(end);
  }
  return true;
}

// How the expression writes its time. Each part can be null.
struct DateOutput {
  const DatePattern* pattern = nullptr;
  const ZonePtr& named_zone;

  bool shows(std::string_view letters) const { return !pattern || pattern->has_any(letters); }
  bool shows_zone() const {
    return shows("zZX") || std::ranges::any_of(pattern->parts(), [](const DatePattern::Part& part) {
             return is_among(drom::trim(part.literal), {"Z", "UTC", "GMT"});
           });
  }
};

// `time` is what `value` was read as.
Result<void> check_date_source(const Frame& frame, const std::string& name, const Value& value,
                               WallTime time, DateOutput output) {
  const auto report = [&](const char* what, const char* cure) {
    return frame.guessed(Guess::unclear_time, "the date in '" + name + "' " + what, cure);
  };
  if (const std::optional<int64_t> number = value.to_int()) {
    // As milliseconds this is April 1970, and as seconds the year 2286.
    constexpr int64_t kSecondsMax = 10'000'000'000, kDayMs = 86'400'000;
    const bool duration = *number == 0 || (*number < kDayMs && !output.shows("yYMLdDE"));
    if (duration ||
        (std::abs(*number) >= kSecondsMax && !is_compact_date(*number, frame.exchange.created)))
      return {};
    return report(
        "is read as milliseconds since 1970, but looks like seconds or the digits of a date",
        "set it with ${parseTime(VALUE, 'seconds')}, or with 'milliseconds' or a pattern");
  }
  const std::string_view text = value.letters();
  if (is_local_time(text)) {
    // A text that is only written in another form needs no zone, and neither does a day that stays.
    const int32_t shift = output.named_zone ? output.named_zone->at(time).seconds : 0;
    const bool has_hour = text.find(':') != kNone;
    if (shift < 0 || (shift > 0 && (has_hour || output.shows("HhKk"))) ||
        (has_hour && !output.named_zone && output.shows_zone()))
      return report(
          "has no offset, and is read as UTC",
          "set it with ${parseTime(VALUE, 'iso', 'Europe/Paris')}, or with the zone 'UTC'");
  } else if (!output.named_zone && !text.ends_with('Z') && !output.shows_zone() &&
             text.find_first_not_of("+-0:", text.find_last_of("+-")) != kNone) {
    return report(
        "has an offset, and is written in UTC without one",
        "name the zone, which can be UTC: ${date-with-timezone:header.NAME:Europe/Paris:yyyy-MM-dd}");
  }
  return {};
}

Result<WallTime> time_in(const Value* value, const std::string& name) {
  if (!value || value->is_null()) return data_error("there is no date in '" + name + "'");
  const Result<Value> time = convert(*value, TypeName::time);
  if (!time)
    return data_error("'" + name + "' holds no date: " + time.error().what, time.error().hint);
  return *time->as_time();
}

Result<WallTime> source_time(const Frame& frame, const DateCommand& command, DateOutput output) {
  const auto checked_time = [&](const Value* value) {
    Result<WallTime> time = time_in(value, command.name);
    if (time && !value->as_time())
      if (Result<void> kept = check_date_source(frame, command.name, *value, *time, output); !kept)
        time = kept.error();
    return time;
  };
  const Exchange& exchange = frame.exchange;
  switch (command.source) {
    case Source::now:
    case Source::millis: return frame.scope.env.now();
    case Source::created: return exchange.created;
    case Source::header:
      return checked_time(find_named(exchange, NamedPlace::header, command.name));
    case Source::variable: {
      const Value value = get_variable(exchange, frame.scope, command.name);
      return checked_time(&value);
    }
    case Source::property:
      return checked_time(find_named(exchange, NamedPlace::property, command.name));
    case Source::file: break;
  }
  // lint: allow(plugin-name) date:file belongs to the simple language
  return time_in(exchange.message.headers.find("CamelFileLastModified"), "CamelFileLastModified");
}

Result<WallTime> moment(const Frame& frame, const DateCommand& command, DateOutput output) {
  // Years 0 to 9999: calendars and texts agree on them, and no sum can overflow.
  constexpr WallTime kFirst{std::chrono::sys_days(std::chrono::year(0) / 1 / 2)};
  constexpr WallTime kLast{std::chrono::sys_days(std::chrono::year(9999) / 12 / 30)};
  Result<WallTime> time = source_time(frame, command, output);
  if (!time) return time;
  const Error outside = data_error("the date is outside of the years 0 to 9999");
  constexpr milliseconds kWidest = std::chrono::duration_cast<milliseconds>(kLast - kFirst);
  if (*time < kFirst || *time > kLast) return outside;
  if (command.shift > kWidest || command.shift < -kWidest) return outside;
  if (command.months != 0)
    time = add_calendar(*time, command.months, 0,
                        output.named_zone ? output.named_zone : TimeZone::utc());
  if (!time) return time;
  const WallTime out = *time + command.shift;
  if (out < kFirst || out > kLast) return outside;
  return out;
}

Reads source_reads(const DateCommand& command) {
  switch (command.source) {
    case Source::header: return named_reads(NamedPlace::header, command.name);
    case Source::variable: return named_reads(NamedPlace::variable, command.name);
    case Source::property: return named_reads(NamedPlace::property, command.name);
    // lint: allow(plugin-name) date:file belongs to the simple language
    case Source::file: return named_reads(NamedPlace::header, "CamelFileLastModified");
    default: return {.varying = true};
  }
}

class Date final : public Node {
 public:
  explicit Date(DateCommand command) : command_(std::move(command)) {}
  Reads reads() const override { return source_reads(command_); }
  Result<Operand> evaluate(Frame& frame) const override {
    const Result<WallTime> time = moment(frame, command_, {nullptr, nullptr});
    if (!time) return time.error();
    if (command_.source == Source::millis)
      return Operand(Value(int64_t{time->time_since_epoch().count() / 1000}));
    return Operand(Value(*time));
  }

 private:
  DateCommand command_;
};

class FormattedDate final : public Node {
 public:
  FormattedDate(DateCommand command, DatePattern pattern, std::shared_ptr<const TimeZone> zone)
      : command_(std::move(command)), pattern_(std::move(pattern)), zone_(std::move(zone)) {}
  Reads reads() const override { return source_reads(command_); }
  Result<Operand> evaluate(Frame& frame) const override {
    const Result<WallTime> time = moment(frame, command_, {&pattern_, zone_});
    if (!time) return time.error();
    std::string text = pattern_.format(*time, zone_ ? *zone_ : *utc_);
    if (zone_ && zone_->at(*time).seconds != 0 && pattern_.claims_utc())
      if (Result<void> kept = frame.guessed(Guess::changed_value, kFalseUtc, kFalseUtcCure); !kept)
        return kept.error();
    if (zone_ && command_.shifts_days) {
      const std::chrono::seconds change(zone_->at(*time - command_.shift).seconds -
                                        zone_->at(*time).seconds);
      if (change.count() != 0 && pattern_.format(*time + change, *zone_) != text)
        return frame.despite(
            Doubt{
                Guess::unclear_time,
                "a day counts as 24 hours, but the clocks of the zone change in between",
                "put the local date into a header, and write ${date:header.day+30d:yyyy-MM-dd}; or count in hours"},
            Operand(Value(text)));
    }
    return Operand(Value(std::move(text)));
  }

 private:
  DateCommand command_;
  DatePattern pattern_;
  std::shared_ptr<const TimeZone> zone_;
  std::shared_ptr<const TimeZone> utc_ = TimeZone::utc();
};

}  // namespace

bool DateCommand::parse(std::string_view written, DateCommand& out, std::string& what,
                        std::string& hint) {
  const std::string text = without_blanks_at_signs(written);
  const size_t begin = offsets_begin(text);
  if (!add_offsets(std::string_view(text).substr(begin), out.shift, out.months)) {
    what = "'" + text.substr(begin) + "' is no offset of a date";
    hint = "write it like +1h30m, -24h or +1M";
    return false;
  }
  out.shifts_days = text.find('d', begin) != std::string::npos;
  const std::string_view command = std::string_view(text).substr(0, begin);
  std::vector<std::string_view> known;
  for (const SourceName& source : kSources) {
    known.push_back(source.text);
    const bool fits = source.named ? command.starts_with(source.text) && command != source.text
                                   : command == source.text;
    if (!fits) continue;
    out.source = source.source;
    if (source.named) out.name = command.substr(source.text.size());
    return true;
  }
  what = "'" + std::string(command) + "' is no source of a date";
  hint = suggest(command, known);
  if (hint.empty())
    hint = "use now, exchangeCreated, header.NAME, variable.NAME or exchangeProperty.NAME";
  return false;
}

NodePtr make_date(DateCommand command) { return std::make_unique<Date>(std::move(command)); }

NodePtr make_formatted_date(DateCommand command, DatePattern pattern,
                            std::shared_ptr<const TimeZone> zone) {
  return std::make_unique<FormattedDate>(std::move(command), std::move(pattern), std::move(zone));
}

}  // namespace drom::expr
