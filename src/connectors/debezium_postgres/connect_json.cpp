// Debezium's values, by the tables "Data type mappings" of its PostgreSQL connector.
#include <algorithm>
#include <bit>
#include <chrono>
#include <cmath>

#include <charconv>
#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "codec/avro/schema.hpp"
#include "connectors/debezium_postgres/values.hpp"
#include "drom/base/json.hpp"

namespace drom::capture {
namespace {

constexpr int64_t kSecondUs = 1'000'000;
constexpr int64_t kFieldMax = 2'562'047'788;  // the hours of the longest interval
constexpr int64_t kDayUs = 86'400 * kSecondUs;
constexpr int32_t kTwoDecimals = 2 + 4;              // as the modifier of a numeric
constexpr int64_t kMonthUs = 2'629'800 * kSecondUs;  // a twelfth of 365.25 days
// Debezium's numbers for the infinite dates, and for such timestamps in milliseconds.
constexpr int64_t kMillisMax = 9'223'372'036'825'200'000, kMillisMin = -9'223'372'036'832'400'000;
constexpr std::string_view kDateMax = "2146033979", kDateMin = "-2147472691";

// No text here needs an escape.
void append_word(std::string& out, std::string_view word) {
  out.append("\"").append(word).append("\"");
}

int64_t take_number(std::string_view& text) {
  int64_t out = 0;
  if (text.starts_with('+')) text.remove_prefix(1);
  text.remove_prefix(static_cast<size_t>(
      std::from_chars(text.data(), text.data() + text.size(), out).ptr - text.data()));
  return std::clamp<int64_t>(out, -kFieldMax, kFieldMax);
}

bool take_sign(std::string_view& text, char sign) {
  const bool found = text.starts_with(sign);
  if (found) text.remove_prefix(1);
  return found;
}

// [+-]HH[:MM[:SS[.ffffff]]]
int64_t take_clock_us(std::string_view& text) {
  const bool negative = take_sign(text, '-');
  auto out = static_cast<uint64_t>(take_number(text) * 3600 * kSecondUs);
  for (const int64_t unit : {60 * kSecondUs, kSecondUs})
    if (take_sign(text, ':')) out += static_cast<uint64_t>(take_number(text) * unit);
  if (take_sign(text, '.'))
    for (int64_t unit = kSecondUs / 10; !text.empty() && is_digit(text[0]);
         unit /= 10, text.remove_prefix(1))
      out += static_cast<uint64_t>((text[0] - '0') * unit);
  return static_cast<int64_t>(negative ? 0 - out : out);
}

// Days since 1970. Years go beyond std::chrono::year, and the calendar repeats after 400 of them.
int64_t take_date(std::string_view& text) {
  int64_t year = take_number(text);
  if (text.ends_with(" BC")) year = 1 - year;
  const auto month = static_cast<unsigned>(-take_number(text));
  const auto day = static_cast<unsigned>(-take_number(text));
  const std::chrono::sys_days rest{std::chrono::year(static_cast<int>(year % 400)) /
                                   std::chrono::month(month) / std::chrono::day(day)};
  take_sign(text, ' ');
  return year / 400 * 146'097 + rest.time_since_epoch().count();
}

std::string fraction(int64_t us, size_t digits_min) {
  std::string out = zero_padded(us, 6);
  while (out.size() > digits_min && out.ends_with('0')) out.pop_back();
  return out.empty() ? out : "." + out;
}

// The big-endian two's complement of the digits in `text`, as Java's BigInteger has it.
std::string unscaled(std::string_view text) {
  std::string digits(text);
  std::erase_if(digits, std::not_fn(is_digit));
  return encode_base64(avro::to_binary(digits, text.find_first_of("-(") != kNone));
}

// As Double.toString().
void append_java_real(std::string& out, double number) {
  const bool plain = number == 0 || (std::abs(number) >= 1e-3 && std::abs(number) < 1e7);
  char buffer[32];
  std::string_view rest(
      buffer, std::to_chars(buffer, std::end(buffer), number,
                            plain ? std::chars_format::fixed : std::chars_format::scientific)
                  .ptr);
  const std::string_view digits = take_field(rest, 'e');
  out.append(digits).append(digits.find('.') == kNone ? ".0" : "");
  if (!plain) out.append(rest[0] == '-' ? "E-" : "E").append(rest.substr(rest[1] == '0' ? 2 : 1));
}

void append_real(std::string& out, std::string_view text, bool as_java = false) {
  if (!is_digit(text.back())) return append_word(out, text);  // NaN, Infinity
  if (double number = 0; as_java && to_number(text, number)) return append_java_real(out, number);
  out += text;
  if (text.find_first_of(".e") == kNone) out += ".0";
}

void append_decimal(std::string& out, std::string_view text, int32_t modifier,
                    const Encoding& encoding) {
  const Encoding::Decimals mode = encoding.decimals;
  const bool finite = is_digit(text.back());
  if (mode == Encoding::Decimals::real) return append_real(out, text, encoding.java_reals);
  if (mode == Encoding::Decimals::text)
    return append_word(out, finite           ? text
                            : text == "NaN"  ? "NAN"
                            : text[0] == '-' ? "NEGATIVE_INFINITY"
                                             : "POSITIVE_INFINITY");
  if (!finite) return static_cast<void>(out += "null");
  if (modifier >= 0) {
    if (encoding.decimals_as_numbers) return static_cast<void>(out += text);
    // With a negative scale, the text ends with zeros for it.
    const int scale = scale_of(modifier);
    text.remove_suffix(std::min(text.size(), static_cast<size_t>(std::max(0, -scale))));
    return append_word(out, unscaled(text));
  }
  const size_t point = text.find('.');
  if (point != kNone) text = text.substr(0, text.find_last_not_of('0') + 1);
  out += R"({"scale":)" + std::to_string(point == kNone ? 0 : text.size() - point - 1) +
         R"(,"value":")" + unscaled(text) + "\"}";
}

// "-$1,234.50" as -1234.50. Debezium has two decimals, also where lc_monetary has none or three.
std::string money_digits(std::string_view text, int32_t decimals) {
  uint64_t units = 0;
  for (const char c : text)
    if (is_digit(c)) units = units * 10 + static_cast<uint64_t>(c - '0');
  for (; decimals > 2; --decimals) units = (units + (decimals == 3 ? 5 : 0)) / 10;
  std::string out = std::to_string(units);
  if (decimals >= 0) out.append(static_cast<size_t>(2 - decimals), '0');
  if (out.size() < 3) out.insert(0, 3 - out.size(), '0');
  return (text.find_first_of("-(") == kNone ? "" : "-") + out.insert(out.size() - 2, ".");
}

void append_timestamp(std::string& out, std::string_view text, bool in_ms) {
  if (text == "infinity") return append_json(out, Value(in_ms ? kMillisMax : INT64_MAX));
  if (text == "-infinity") return append_json(out, Value(in_ms ? kMillisMin : INT64_MIN));
  const int64_t days = take_date(text), us = take_clock_us(text);
  // The last years of PostgreSQL's range overflow, as they do in Debezium.
  const int64_t unit = in_ms ? 1000 : 1;
  const auto all = static_cast<uint64_t>(days) * static_cast<uint64_t>(kDayUs / unit) +
                   static_cast<uint64_t>(us / unit);
  append_json(out, Value(static_cast<int64_t>(all)));
}

// "2026-01-02 03:04:05.5+00" as "2026-01-02T03:04:05.500000Z"
void append_zoned(std::string& out, std::string_view text, size_t digits) {
  const size_t blank = text.find(' ');
  if (blank == kNone || !text.ends_with("+00")) return append_word(out, text);
  std::string_view clock = text.substr(blank + 1);
  const std::string_view whole = clock.substr(0, 8);
  out.append("\"").append(text.substr(0, blank)).append("T").append(whole);
  out.append(fraction(take_clock_us(clock) % kSecondUs, digits)).append("Z\"");
}

void append_zoned_time(std::string& out, std::string_view text) {
  int64_t us = take_clock_us(text) % kDayUs;
  us = (us - take_clock_us(text) % kDayUs + kDayUs) % kDayUs;
  const int64_t seconds = us / kSecondUs;
  append_word(out, zero_padded(seconds / 3600, 2) + ":" + zero_padded(seconds / 60 % 60, 2) + ":" +
                       zero_padded(seconds % 60, 2) + fraction(us % kSecondUs, 0) + "Z");
}

// "1 year 2 mons -3 days +04:05:06.7"
void append_interval(std::string& out, std::string_view text, bool as_text) {
  int64_t years = 0, months = 0, days = 0, us = 0;
  while (!text.empty()) {
    std::string_view word = take_field(text, ' ');
    if (word.find(':') != kNone) {
      us = take_clock_us(word);
    } else {
      const std::string_view unit = take_field(text, ' ');
      (unit.starts_with('y') ? years : unit.starts_with('m') ? months : days) = take_number(word);
    }
  }
  if (!as_text) {
    const long double all = static_cast<long double>(years * 12 + months) * kMonthUs +
                            static_cast<long double>(days) * kDayUs + us;
    return append_json(
        out, Value(static_cast<int64_t>(std::clamp<long double>(all, INT64_MIN, INT64_MAX))));
  }
  const int64_t seconds = us / kSecondUs, rest = std::abs(us % (60 * kSecondUs));
  append_word(out, "P" + std::to_string(years) + "Y" + std::to_string(months) + "M" +
                       std::to_string(days) + "DT" + std::to_string(seconds / 3600) + "H" +
                       std::to_string(seconds / 60 % 60) + "M" + (us < 0 && rest > 0 ? "-" : "") +
                       std::to_string(rest / kSecondUs) + fraction(rest % kSecondUs, 0) + "S");
}

void append_binary(std::string& out, std::string_view text, Encoding::Binary mode) {
  const std::optional<std::string> bytes =
      text.starts_with("\\x") ? from_hex(text.substr(2)) : std::nullopt;
  if (mode == Encoding::Binary::hex) return append_word(out, to_hex(bytes ? *bytes : text));
  std::string coded = encode_base64(bytes ? *bytes : text);
  if (mode == Encoding::Binary::base64_url_safe) {
    std::ranges::replace(coded, '+', '-');
    std::ranges::replace(coded, '/', '_');
  }
  append_word(out, coded);
}

// The lowest byte first, and no zeros at the end.
void append_bits(std::string& out, std::string_view text) {
  text.remove_prefix(std::min(text.find('1'), text.size()));
  std::string bytes((text.size() + 7) / 8, '\0');
  for (size_t i = 0; i < text.size(); ++i)
    if (text[text.size() - 1 - i] == '1')
      bytes[i / 8] = static_cast<char>(bytes[i / 8] | 1 << i % 8);
  append_word(out, encode_base64(bytes));
}

// With its well-known binary form.
void append_point(std::string& out, std::string_view text) {
  std::string wkb("\1\1\0\0\0", 5);
  text = trim(text, "()");
  for (const char* const name : {R"({"x":)", R"(,"y":)"}) {
    const std::string_view digits = take_field(text, ',');
    double number = 0;
    append_real(out += name, to_number(digits, number) ? digits : "NaN");
    for (unsigned shift = 0; shift < 64; shift += 8)
      wkb += static_cast<char>(std::bit_cast<uint64_t>(number) >> shift);
  }
  out += R"(,"wkb":")" + encode_base64(wkb) + R"(","srid":null})";
}

// "a"=>"1", "b"=>NULL as the text of a JSON object.
void append_hstore(std::string& out, std::string_view text) {
  Object pairs;
  while (text.starts_with('"')) {
    std::string name = take_quoted(text);
    text.remove_prefix(std::min<size_t>(2, text.size()));
    pairs.append(std::move(name), text.starts_with('"') ? Value(take_quoted(text)) : Value());
    text.remove_prefix(std::min(text.find('"'), text.size()));
  }
  append_json(out, Value(to_json(Value(std::move(pairs)))));
}

void append_scalar(std::string& out, const Value& value, const Type& type,
                   const Encoding& encoding) {
  std::string_view text = value.raw();
  switch (text.empty() ? kText : type.oid) {
    case kBool: out += text == "t" ? "true" : "false"; return;
    case kInt2:
    case kInt4:
    case kInt8:
    case kOid: out += text; return;
    case kFloat4:
    case kFloat8: return append_real(out, text, encoding.java_reals);
    case kNumeric: return append_decimal(out, text, type.modifier, encoding);
    case kMoney:
      return append_decimal(out, money_digits(text, type.modifier), kTwoDecimals, encoding);
    case kDate:
      if (text.ends_with("infinity"))
        return static_cast<void>(out += text[0] == '-' ? kDateMin : kDateMax);
      return append_json(out, Value(take_date(text)));
    case kTime:
      return append_json(out, Value(take_clock_us(text) / (counts_ms(type, encoding) ? 1000 : 1)));
    case kTimestamp: return append_timestamp(out, text, counts_ms(type, encoding));
    case kTimestamptz:
      if (!encoding.pads_zoned_times) return append_zoned(out, text, 0);
      return append_zoned(out, text, type.modifier < 0 ? 6 : static_cast<size_t>(type.modifier));
    case kTimetz: return append_zoned_time(out, text);
    case kInterval: return append_interval(out, text, encoding.intervals_as_text);
    case kBytea: return append_binary(out, text, encoding.binary);
    case kBit:
    case kVarbit:
      if (type.modifier == 1) return static_cast<void>(out += text == "1" ? "true" : "false");
      return append_bits(out, text);
    case kPoint: return append_point(out, text);
    case kHstore: return append_hstore(out, text);
    default: return append_json(out, value);
  }
}

void append_elements(std::string& out, const Value& value, const Type& type,
                     const Encoding& encoding, bool inner = false) {
  if (!value.is_list()) return append_scalar(out, value, type, encoding);

  const bool flat = encoding.flat_arrays && inner;
  if (!flat) out += '[';
  for (const Value& element : *value.as_list()) {
    if (&element != value.as_list()->data()) out += ',';
    append_elements(out, element, type, encoding, true);
  }
  if (!flat) out += ']';
}

}  // namespace

bool counts_ms(const Type& type, const Encoding& encoding) {
  const bool coarse = type.modifier >= 0 && type.modifier <= 3;
  return encoding.times == Encoding::Times::connect ||
         (coarse && (type.oid == kTimestamp || encoding.times == Encoding::Times::adaptive));
}

bool is_written_as_text(uint32_t oid) {
  constexpr uint32_t kConverted[] = {kBool,   kInt2,      kInt4,        kInt8,   kOid,
                                     kFloat4, kFloat8,    kNumeric,     kMoney,  kDate,
                                     kTime,   kTimestamp, kTimestamptz, kTimetz, kInterval,
                                     kBytea,  kBit,       kVarbit,      kPoint,  kHstore};
  return std::ranges::count(kConverted, oid) == 0;
}

void append_connect_json(std::string& out, const Value& text, const Type& type,
                         const Encoding& encoding) {
  if (!type.array) return append_scalar(out, text, type, encoding);
  const std::optional<Value> elements = array_elements(text.raw());
  elements ? append_elements(out, *elements, type, encoding) : append_json(out, text);
}

}  // namespace drom::capture
