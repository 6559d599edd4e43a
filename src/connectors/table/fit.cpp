#include "connectors/table/fit.hpp"

#include <bit>
#include <bitset>

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "codec/connect/values.hpp"
#include "codec/exact_number.hpp"
#include "drom/base/json.hpp"
#include "expr/guess.hpp"

namespace drom::tables {
namespace {

using connect::Kind;
using connect::Type;

constexpr Hazard kRounded{Guess::changed_value, "column-rounds", Certainty::certain};
constexpr size_t kDateSize = 10, kRealDigits = 15;

Error unfit(std::string what, std::string hint = "change the field, or the type of the column") {
  return Error(ErrorKind::data, std::move(what), std::move(hint));
}

Result<void> rounded(const Fitting& how) {
  return guessed(how.scope, kRounded,
                 "a value has more digits than the column " + how.column + " keeps",
                 "give the column a wider type, or round the value in the route");
}

// The unit is that of the column, or a finer one if the number is too large for that. A number that
// also fits the next coarser unit is unclear.
Result<int> digits_of_number(int64_t count, const Type& column, const Spelling& spelling) {
  if (spelling.time_digits) return *spelling.time_digits;
  const auto fits = [&](int digits) {
    int64_t day = 86'400;
    for (int i = 0; i < digits; ++i) day *= 10;
    return column.has_date() ? connect::is_usual_time(count, digits) : count >= 0 && count <= day;
  };
  const int scale = column.scale.value_or(6);
  int digits = scale <= 3 ? 3 : scale <= 6 ? 6 : 9;
  if (spelling.trusts_columns || count == 0 || connect::infinity_of(count, column)) return digits;
  while (digits < 9 && !fits(digits)) digits += 3;
  const bool has_coarser = digits > 3 || column.has_date();  // nobody counts a day's seconds
  if (fits(digits) && !(has_coarser && fits(digits - 3))) return digits;
  return unfit("the unit of a number that stands for a time is unclear",
               "send the record with its schema, or set timestampUnit");
}

Result<void> read_number_as_time(Value& value, const Type& column, const Fitting& how) {
  const std::optional<int64_t> count = value.to_int();
  Type meant{column.kind};
  if (!count) return unfit("a number with a fraction is no time");
  if (column.kind == Kind::date) {
    constexpr int64_t kDaysMin = -719'162, kDaysMax = 2'932'896;  // the years 1 to 9999
    if ((*count < kDaysMin || *count > kDaysMax) && !connect::infinity_of(*count, column))
      return unfit("the number is no count of days since 1970", "write the date as 2026-03-05");
  } else if (column.kind == Kind::duration) {
    if (!how.is_encoded && !how.spelling.time_digits)
      return unfit("the unit of a number that stands for a duration is unclear",
                   "set timestampUnit");
    meant.scale = how.spelling.time_digits;
  } else {
    const Result<int> digits = digits_of_number(*count, column, how.spelling);
    if (!digits) return digits.error();
    meant.scale = *digits;
  }
  return connect::decode(value, meant);
}

// Without the zeros at their end.
int fraction_digits(std::string_view text) {
  take_field(text, '.');
  text = text.substr(0, text.find_first_not_of("0123456789"));
  return static_cast<int>(text.find_last_not_of('0') + 1);
}

// A time without a zone counts as UTC, and a column without one gets the digits of UTC.
Result<void> fit_date(Value& value, const Type& column, const Fitting& how) {
  if (!value.as_time()) {
    const std::string_view text = value.letters();
    const size_t year = text.find_first_not_of("0123456789");
    if (!text.ends_with("infinity") && (year < 4 || year == kNone || text[year] != '-'))
      return unfit("the value is no date in ISO 8601", "write it as 2026-03-05, or use parseTime");
    if (column.kind == Kind::date && text.size() == kDateSize) return {};
    const Result<WallTime> time = parse_iso8601(text);
    const bool is_as_wanted =
        column.kind == Kind::local && text.find_first_of("Z+-", kDateSize) == kNone;
    if (time && fraction_digits(text) > (is_as_wanted ? column.scale.value_or(6) : 6) &&
        !(is_as_wanted && how.syntax.dynamic_types))
      if (Result<void> allowed = rounded(how); !allowed) return allowed;
    if (!time || is_as_wanted) return {};
    // Its date is the one that is written, whatever its zone.
    value = column.kind == Kind::date ? *parse_iso8601(text.substr(0, 16)) : *time;
  }
  const std::string text = connect::local_text(*value.as_time());
  const bool is_cut = column.kind == Kind::date ? !text.ends_with(" 00:00:00")
                                                : fraction_digits(text) > column.scale.value_or(6);
  if (column.kind != Kind::instant)
    value = column.kind == Kind::date ? text.substr(0, kDateSize) : text;
  return is_cut ? rounded(how) : Result<void>();
}

Result<void> fit_number(Value& value, const Type* own, const Type& column, const Fitting& how) {
  if (value.is_int() && column.scale.value_or(0) >= 0) return {};
  if (value.is_bool()) return value = Value(*value.as_bool() ? 1 : 0), Result<void>();
  const std::string& mode = how.spelling.decimals;
  if (column.kind == Kind::decimal && !own && !value.is_number()) {
    const bool can_be_bytes = value.is_text() &&
                              (mode.empty() ? how.is_encoded : mode == "precise") &&
                              decode_base64(value.raw());
    if (can_be_bytes && mode.empty() && codec::ExactNumber::parse(value.raw()))
      return unfit("a text can be the digits of a decimal, or its bytes in base64",
                   "set decimalHandlingMode as at the source");
    if (can_be_bytes || value.is_object())
      if (Result<void> done = connect::decode(value, column); !done) return done;
  }
  const std::string text = value.to_text();
  const std::optional<codec::ExactNumber> number = codec::ExactNumber::parse(text);
  if (!number && column.kind >= Kind::float32 &&
      is_among(ascii_lower(trim(text, "+-")), {"nan", "inf", "infinity"}))
    return {};
  if (!number)
    return unfit("the value is no number",
                 own || column.kind != Kind::decimal
                     ? "change the field, or the type of the column"
                     : "if it is a decimal in base64, set decimalHandlingMode=precise");
  const std::optional<int> scale = column.kind <= Kind::int64 ? 0 : column.scale;
  const bool is_exact = column.kind <= Kind::int64 || column.kind == Kind::decimal;
  const bool is_cut = how.syntax.dynamic_types
                          ? is_exact && number->digits.size() > kRealDigits && !value.to_int()
                          : scale && !number->digits.empty() && -number->exponent > *scale;
  return is_cut ? rounded(how) : Result<void>();
}

Result<void> fit_bytes(Value& value, const Type* own, const Fitting& how) {
  if (value.is_bytes()) return {};
  std::string mode = how.spelling.bytes;
  if (!value.is_text()) return unfit("the value is " + kind_phrase(value) + "; expected bytes");
  const std::string_view text = value.raw();
  const bool can_be_hex = text.find_first_not_of("0123456789abcdef") == kNone;
  if (mode.empty() && how.is_encoded && !own && !can_be_hex) mode = "base64";
  if (text.empty()) mode = "text";
  if (mode.empty())
    return unfit("a text can stand for bytes in several ways", "set binaryHandlingMode");
  std::optional<std::string> bytes = mode == "hex"      ? from_hex(text)
                                     : mode == "base64" ? decode_base64(text)
                                                        : std::string(text);
  if (!bytes) return unfit("the value is no " + mode, "set binaryHandlingMode as at the source");
  value = Bytes(std::move(*bytes));
  return {};
}

Result<void> fit_bits(Value& value, const Type* own, const Type& column, const Fitting& how) {
  if (value.is_text() && !own && how.is_encoded)
    if (Result<void> done = connect::decode(value, column); !done) return done;
  if (value.is_bool()) value = *value.as_bool() ? "1" : "0";
  uint64_t number = 0;
  if (!sql::CopySql::of(how.syntax.dialect).bits_are_numbers) {
    if (!value.is_number()) return {};
    if (!to_number(value.to_text(), number)) return unfit("the number does not fit 64 bits");
    const auto width =
        std::max<size_t>(std::bit_width(number), static_cast<size_t>(column.precision.value_or(1)));
    const std::string bits = std::bitset<64>(number).to_string();
    value = std::string(width - std::min(width, bits.size()), '0') +
            bits.substr(64 - std::min(width, bits.size()));
    return {};
  }
  if (!value.is_text()) return {};
  const std::string_view text = value.raw();
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number, 2);
  if (error != std::errc() || end != text.end()) return unfit("the value is no string of bits");
  value = number;
  return {};
}

// Debezium has an hstore as a JSON object, or as the text of one.
void fit_pairs(Value& value) {
  const Result<Value> pairs = value.raw().starts_with('{') ? parse_json(value.raw()) : value;
  if (!pairs || !pairs->is_object()) return;
  const auto quoted = [](const Value& one) {
    std::string out = "\"";
    for (const char c : one.to_text()) out.append(c == '"' || c == '\\' ? "\\" : "") += c;
    return one.is_null() ? "NULL" : out + "\"";
  };
  value = separated(*pairs->as_object(), ",", [&](const Object::Entry& pair) {
    return quoted(pair.first) + "=>" + quoted(pair.second);
  });
}

// `own` only says whether there is a schema: the value has been decoded by it.
Result<void> fit_decoded(Value& value, const Type* own, const Type& column, const Fitting& how) {
  const bool is_json_value = value.former() == Value::Former::json_value;
  if (column.is_json() || (is_json_value && column.kind == Kind::text)) {
    // Any other text is JSON already.
    if (is_json_value || !(value.is_null() || value.is_text() || value.is_readable()))
      value = to_json(value);
    return {};
  }
  if (value.is_null()) return {};
  if (column.is_number()) return fit_number(value, own, column, how);
  if (value.is_number() && column.kind >= Kind::date && column.kind <= Kind::duration)
    if (Result<void> done = read_number_as_time(value, column, how); !done) return done;
  if (column.has_date()) return fit_date(value, column, how);
  switch (column.kind) {
    case Kind::boolean:
      if (const std::optional<bool> truth = value.to_bool()) value = *truth;
      return {};
    case Kind::bytes: return fit_bytes(value, own, how);
    case Kind::bits: return fit_bits(value, own, column, how);
    case Kind::clock:
      if (const size_t zone = value.raw().find_first_of("+-", 1);
          zone != kNone && value.raw().find_first_not_of("0:", zone + 1) != kNone)
        return unfit("the time of day has an offset, which its column cannot keep");
      return fraction_digits(value.raw()) > column.scale.value_or(6) ? rounded(how)
                                                                     : Result<void>();
    case Kind::point: return connect::decode(value, column);
    case Kind::map: return fit_pairs(value), Result<void>();
    case Kind::list:
      if (!value.is_list()) return {};
      for (Value& item : value.list())  // an array can have several dimensions
        if (Result<void> done = fit_decoded(
                item, own, item.is_list() && !column.parts[0].is_json() ? column : column.parts[0],
                how);
            !done)
          return done;
      return {};
    case Kind::text:
    case Kind::uuid:
      if (!value.is_text() && !value.is_bytes()) value = value.to_text();
      return {};
    default: return {};
  }
}

}  // namespace

Result<void> fit(Value& value, const Type* own, const Type& column, const Fitting& how) {
  // A column of numbers keeps the count of a time, as in the tables that Confluent's sink creates.
  if (value.is_number() && column.is_number()) return fit_number(value, own, column, how);
  if (Result<void> done = own ? connect::decode(value, *own) : Result<void>(); !done) return done;
  return fit_decoded(value, own, column, how);
}

}  // namespace drom::tables
