#include "codec/connect/values.hpp"

#include <chrono>

#include "base/base64.hpp"
#include "base/text.hpp"
#include "codec/avro/schema.hpp"
#include "codec/member.hpp"
#include "config/option_value.hpp"

namespace drom::connect {
namespace {

using codec::member;

constexpr int64_t kDaySeconds = 86'400;
constexpr size_t kDecimalBytesMax = 4096;  // the conversion is quadratic
constexpr int64_t kScaleMax = 16'383;

int64_t per_second(int digits) { return digits == 0 ? 1 : 10 * per_second(digits - 1); }

// Rounds down, so that the rest is never negative.
std::pair<int64_t, int64_t> divided(int64_t number, int64_t by) {
  const int64_t rest = number % by;
  return rest < 0 ? std::pair(number / by - 1, rest + by) : std::pair(number / by, rest);
}

// The hours can be negative, or more than 24.
std::string clock_text(int64_t count, int digits) {
  std::string out = count < 0 ? "-" : "";
  const uint64_t all = count < 0 ? 0 - static_cast<uint64_t>(count) : static_cast<uint64_t>(count);
  const auto unit = static_cast<uint64_t>(per_second(digits));
  out += zero_padded(all / unit / 3600, 2);
  out += ':' + zero_padded(all / unit / 60 % 60, 2);
  out += ':' + zero_padded(all / unit % 60, 2);
  if (all % unit == 0) return out;
  out += '.' + zero_padded(all % unit, static_cast<size_t>(digits));
  out.resize(out.find_last_not_of('0') + 1);
  return out;
}

// Years go beyond std::chrono::year, and the calendar repeats after 400 of them.
std::string date_text(int64_t days, std::string_view clock = {}) {
  const auto [cycles, rest] = divided(days, 146'097);
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(rest))};
  const int64_t year = cycles * 400 + static_cast<int>(date.year());
  std::string out;
  out += zero_padded(static_cast<uint64_t>(year > 0 ? year : 1 - year), 4);
  out += '-' + zero_padded(static_cast<unsigned>(date.month()), 2);
  out += '-' + zero_padded(static_cast<unsigned>(date.day()), 2);
  return out.append(clock).append(year > 0 ? "" : " BC");
}

std::string stamp_text(int64_t count, int digits, const char* zone = "") {
  const auto [days, rest] = divided(count, kDaySeconds * per_second(digits));
  return date_text(days, " " + clock_text(rest, digits) + zone);
}

Value time_of_number(int64_t count, const Type& type) {
  const int digits = type.scale.value_or(6);
  if (!type.has_date()) return clock_text(count, digits);
  if (const char* const endless = infinity_of(count, type)) return endless;
  if (type.kind == Kind::date) return date_text(count);
  if (type.kind == Kind::local) return stamp_text(count, digits);
  if (digits > 6 || !is_usual_time(count, digits)) return stamp_text(count, digits, "+00");
  return WallTime(microseconds(count * per_second(6 - digits)));
}

// The mode `isostring` ends also local dates and times with a Z.
void read_time_text(Value& value, Kind kind) {
  if (kind == Kind::instant) {
    if (const Result<WallTime> time = parse_iso8601(value.raw())) value = *time;
  } else if (value.raw().ends_with('Z')) {
    value.text().pop_back();
    std::ranges::replace(value.text(), 'T', ' ');
  }
}

Result<std::string> bytes_of(const Value& value) {
  if (value.is_bytes() || value == Value("")) return std::string(value.raw());
  std::optional<std::string> out = value.is_text() ? decode_base64(value.raw()) : std::nullopt;
  if (!out) return Error(ErrorKind::data, "the value is no base64");
  return std::move(*out);
}

Result<Value> decimal_of(const Value& value, const Type& type) {
  const std::optional<int64_t> scale =
      value.is_object() ? member(value, "scale").to_int() : std::optional<int64_t>(type.scale);
  Result<std::string> bytes = bytes_of(value.is_object() ? member(value, "value") : value);
  if (!bytes) return bytes.error();
  if (!scale || *scale < -kScaleMax || *scale > kScaleMax)
    return Error(ErrorKind::data, "the decimal has no valid scale");
  if (bytes->empty() || bytes->size() > kDecimalBytesMax)
    return Error(ErrorKind::data, "the decimal is empty, or has more than 4096 bytes");
  Value out =
      avro::to_decimal(std::move(*bytes), static_cast<size_t>(std::max<int64_t>(*scale, 0)));
  if (*scale >= 0 || out == Value(0)) return out;
  return Value(Decimal{out.to_text().append(static_cast<size_t>(-*scale), '0')});
}

// The lowest byte comes first, and zeros at the end are left out.
std::string bit_text(std::string_view bytes, size_t size_min) {
  std::string out;
  for (const char byte : bytes)
    for (unsigned bit = 0; bit < 8; ++bit)
      out += (static_cast<unsigned char>(byte) >> bit & 1U) != 0 ? '1' : '0';
  out.resize(std::max(out.find_last_of('1') + 1, size_min), '0');
  std::ranges::reverse(out);
  return out;
}

Result<void> decode_parts(Value& value, const Type& type) {
  if (type.parts.empty()) return {};
  if (value.is_list() && type.kind == Kind::list)
    for (Value& item : value.list())
      if (Result<void> done = decode(item, type.parts.front()); !done) return done;
  if (value.is_list() && type.kind == Kind::map)  // pairs, because its keys are no texts
    for (Value& pair : value.list())
      for (size_t i = 0; pair.is_list() && i < std::min<size_t>(pair.list().size(), 2); ++i)
        if (Result<void> done =
                decode(pair.list()[i], i == 0 ? type.parts.back() : type.parts.front());
            !done)
          return done;
  if (!value.is_object() || type.kind == Kind::list) return {};
  size_t next = 0;  // the fields usually come in the order of their schema
  for (auto& [name, field] : value.object()) {
    const bool in_order = next < type.parts.size() && type.parts[next].field == name;
    const Type* const part = type.kind == Kind::map ? type.parts.data()
                             : in_order             ? &type.parts[next]
                                                    : type.find(name);
    ++next;
    if (Result<void> done = part ? decode(field, *part) : Result<void>(); !done) {
      done.error().what.insert(0, "field " + in_quotes(name) + ": ");
      return done;
    }
  }
  return {};
}

}  // namespace

Result<void> decode(Value& value, const Type& type) {
  if (value.is_null()) return {};
  switch (type.kind) {
    case Kind::decimal: {
      if (value.is_number()) return {};
      Result<Value> number = decimal_of(value, type);
      if (!number) return std::move(number.error());
      value = std::move(*number);
      return {};
    }
    case Kind::bytes:
    case Kind::bits: {
      Result<std::string> bytes = bytes_of(value);
      if (!bytes) return std::move(bytes.error());
      const auto size = static_cast<size_t>(std::max(type.precision.value_or(0), 0));
      value = type.kind == Kind::bits ? Value(bit_text(*bytes, size)) : Bytes(std::move(*bytes));
      return {};
    }
    case Kind::date:
    case Kind::clock:
    case Kind::local:
    case Kind::instant:
    case Kind::duration:
      if (value.is_text()) read_time_text(value, type.kind);
      if (!value.is_number()) return {};
      if (!value.to_int()) return Error(ErrorKind::data, "the time is no whole number");
      value = time_of_number(*value.to_int(), type);
      return {};
    case Kind::point:
      if (member(value, "x").is_null() || member(value, "y").is_null()) return {};
      value = "(" + member(value, "x").to_text() + "," + member(value, "y").to_text() + ")";
      return {};
    default: return decode_parts(value, type);
  }
}

std::string local_text(WallTime time) { return stamp_text(time.time_since_epoch().count(), 6); }

bool is_usual_time(int64_t count, int digits) {
  const int64_t seconds = divided(count, per_second(digits)).first;
  return seconds >= -62'135'596'800 && seconds < 253'402'300'800;
}

const char* infinity_of(int64_t count, const Type& type) {
  const bool date = type.kind == Kind::date;
  if (date ? count == 2'146'033'979 : count >= 9'223'372'036'825'200'000) return "infinity";
  if (date ? count == -2'147'472'691 : count <= -9'223'372'036'832'400'000) return "-infinity";
  return nullptr;
}

}  // namespace drom::connect
