#include "sql/sqlserver/sqlserver_values.hpp"

#include <array>
#include <cmath>

#include "base/moment.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "base/widened.hpp"
#include "drom/base/json.hpp"
#include "model/body_text.hpp"
#include "sql/driver_error.hpp"
#include "sql/row_spool.hpp"
#include "sql/sqlserver/sqlserver_text.hpp"

namespace drom::sql {
namespace {

constexpr SQLSMALLINT kUdt = -151, kTimeOfDay = -154, kOffsetTime = -155;
constexpr SQLSMALLINT kThirdsTime = -999;  // ours, for `datetime`: ODBC has one type for all times
// FOR JSON and FOR XML give one text in pieces of 2033 units, as the rows of such a column.
constexpr std::string_view kPiecesColumn = "_F52E2B61-18A1-11d1-B105-00805F49916B";
constexpr size_t kShortBytes = 8000;  // more needs a type with (max)
constexpr size_t kDecimalDigitsMax = 38;

template <class T>
OdbcParameter fixed_parameter(const OdbcParameter::Type& type, const T& value) {
  return {type, std::string(reinterpret_cast<const char*>(&value), sizeof value)};
}

OdbcParameter varying(SQLSMALLINT in_c, SQLSMALLINT in_sql, std::string_view bytes) {
  const size_t units = in_c == SQL_C_WCHAR ? kShortBytes / 2 : kShortBytes;
  return {{in_c, in_sql, bytes.size() > kShortBytes ? 0 : units}, std::string(bytes)};
}

Result<OdbcParameter> text_parameter(std::string_view text, TextsAs texts) {
  if (find_invalid_utf8(text) != kNone)
    return refused("a parameter of the statement is a text that is not UTF-8",
                   "name its charset, or pass it as bytes", "22021");
  if (texts == TextsAs::narrowest && count_characters(text) == text.size())
    return varying(SQL_C_CHAR, SQL_VARCHAR, text);
  const std::u16string units = to_utf16(text);
  return varying(SQL_C_WCHAR, SQL_WVARCHAR,
                 {reinterpret_cast<const char*>(units.data()), 2 * units.size()});
}

OdbcParameter decimal_parameter(const Value& value) {
  const std::string& text = value.as_decimal()->digits;
  if (text.find_first_of("eE") != kNone)
    return fixed_parameter({SQL_C_DOUBLE, SQL_DOUBLE, 15}, value.to_double().value_or(0));
  const auto digits = static_cast<size_t>(std::ranges::count_if(text, is_digit));
  // The server rounds or refuses it, by the column.
  if (digits > kDecimalDigitsMax) return varying(SQL_C_CHAR, SQL_VARCHAR, text);
  const size_t point = text.find('.');
  const auto scale = static_cast<SQLSMALLINT>(point == kNone ? 0 : text.size() - point - 1);
  return {{SQL_C_CHAR, SQL_DECIMAL, digits > 19 ? digits : 19, scale}, text};
}

OdbcParameter time_parameter(WallTime time, uint8_t detail) {
  using namespace std::chrono;
  const nanoseconds seventh(detail < kOldDatetime ? 100 * detail : 0);
  const auto day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss clock(time - day);
  const auto part = [](auto number) { return static_cast<SQLUSMALLINT>(number); };
  const SQL_TIMESTAMP_STRUCT stamp{
      static_cast<SQLSMALLINT>(static_cast<int>(date.year())),
      part(static_cast<unsigned>(date.month())),
      part(static_cast<unsigned>(date.day())),
      part(clock.hours().count()),
      part(clock.minutes().count()),
      part(clock.seconds().count()),
      static_cast<SQLUINTEGER>((clock.subseconds() + seventh).count())};
  return fixed_parameter({SQL_C_TYPE_TIMESTAMP, SQL_TYPE_TIMESTAMP, 27, 7}, stamp);
}

Value moment_of_stamp(const SQL_TIMESTAMP_STRUCT& t, bool old) {
  using namespace std::chrono;
  return {sys_days(year(t.year) / t.month / t.day) + hours(t.hour) + minutes(t.minute) +
              seconds(t.second) + microseconds(t.fraction / 1000),
          old ? kOldDatetime : static_cast<uint8_t>(t.fraction / 100 % 10)};
}

// The types that are read as the driver prints them.
Value printed_value(SQLSMALLINT type, std::string text) {
  if (type == SQL_GUID) return ascii_lower(text);
  if (type == SQL_DECIMAL || type == SQL_NUMERIC) {
    const size_t first = text.starts_with('-') ? 1 : 0;
    if (text.find('.') == first) text.insert(first, "0");
    return Decimal{std::move(text)};
  }
  // FreeTDS leaves out the zeros before an early year, as of .NET's MinValue.
  if (type == kOffsetTime || type == SQL_TYPE_DATE)
    text.insert(0, 4 - std::min<size_t>(text.find('-'), 4), '0');
  if (type == kOffsetTime) {
    text.erase(text.rfind(' '), 1);
    const Result<WallTime> moment = to_moment(Value(text));
    if (!moment) return text;
    const size_t point = text.find('.');
    const bool fine = point != kNone && text.find_first_of("+-", point) == point + 8;
    return {*moment, static_cast<uint8_t>(fine ? text[point + 7] - '0' : 0)};
  }
  if (text.find('.') == kNone) return text;
  text.resize(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

// A program can have cut a text inside an emoji. That must not fail the other rows of the result.
Value column_text(std::u16string_view units) {
  Value out = text_or_bytes(from_utf16(units));
  return out.is_text() ? out : Bytes::labelled(*out.as_bytes());
}

class ColumnReader {
 public:
  explicit ColumnReader(const OdbcHandle& statement) : statement_(statement) {}

  // Null also after an error.
  Value read(SQLUSMALLINT column, SQLSMALLINT type) {
    column_ = column;
    switch (type) {
      case SQL_BIT: return fixed<int64_t>(SQL_C_SBIGINT, [](int64_t bit) { return bit != 0; });
      case SQL_TINYINT:
      case SQL_SMALLINT:
      case SQL_INTEGER:
      case SQL_BIGINT: return fixed<int64_t>(SQL_C_SBIGINT, std::identity());
      case SQL_REAL: return fixed<float>(SQL_C_FLOAT, [](float real) { return widened(real); });
      case SQL_FLOAT:
      case SQL_DOUBLE: return fixed<double>(SQL_C_DOUBLE, std::identity());
      case SQL_TYPE_TIMESTAMP:
      case kThirdsTime:
        return fixed<SQL_TIMESTAMP_STRUCT>(SQL_C_TYPE_TIMESTAMP, [type](const auto& stamp) {
          return moment_of_stamp(stamp, type == kThirdsTime);
        });
      case SQL_BINARY:
      case SQL_VARBINARY:
      case SQL_LONGVARBINARY:
      case kUdt: return whole(SQL_C_BINARY, 0, bytes_) ? Value(Bytes(bytes_)) : Value();
      case SQL_GUID:
      case SQL_DECIMAL:
      case SQL_NUMERIC:
      case SQL_TYPE_DATE:
      case SQL_TYPE_TIME:
      case kTimeOfDay:
      case kOffsetTime: return whole(SQL_C_CHAR, 1, bytes_) ? printed_value(type, bytes_) : Value();
      default: return whole(SQL_C_WCHAR, 1, units_) ? column_text(units_) : Value();
    }
  }

  // A piece can end inside a character.
  void append_to(std::u16string& text) {
    column_ = 1;
    if (whole(SQL_C_WCHAR, 1, units_)) text += units_;
  }

  std::vector<Diagnostic> errors;

 private:
  bool get(SQLSMALLINT in_c, void* into, size_t bytes, SQLLEN& size) {
    const SQLRETURN code =
        SQLGetData(statement_.get(), column_, in_c, into, static_cast<SQLLEN>(bytes), &size);
    if (code == SQL_NO_DATA) size = 0;
    if (code < 0) errors = errors_of(statement_, code);
    return code >= 0 && size != SQL_NULL_DATA;
  }

  template <class T, class Convert>
  Value fixed(SQLSMALLINT in_c, Convert convert) {
    T value{};
    SQLLEN size = 0;
    return get(in_c, &value, sizeof value, size) ? Value(convert(value)) : Value();
  }

  // Each piece ends with `terminator` units. A piece can end inside a character.
  template <class Text>
  bool whole(SQLSMALLINT in_c, size_t terminator, Text& out) {
    constexpr size_t kUnit = sizeof(typename Text::value_type);
    for (size_t have = 0, room = 512;;) {
      out.resize(have + room + terminator);
      SQLLEN size = 0;
      if (!get(in_c, out.data() + have, (room + terminator) * kUnit, size)) return false;
      const size_t left = size == SQL_NO_TOTAL ? 3 * room : static_cast<size_t>(size) / kUnit;
      if (left <= room) {
        out.resize(have + left);
        return true;
      }
      have += room;
      room = left - room;
    }
  }

  const OdbcHandle& statement_;
  SQLUSMALLINT column_ = 0;
  std::string bytes_;
  std::u16string units_;
};

bool is_old_datetime(const OdbcHandle& statement, size_t column) {
  std::u16string name(32, 0);
  SQLSMALLINT bytes = 0;
  SQLColAttributeW(statement.get(), static_cast<SQLUSMALLINT>(column), SQL_DESC_TYPE_NAME,
                   name.data(), 62, &bytes, nullptr);
  return name.substr(0, name.find(u'\0')) == u"datetime";
}

std::vector<Diagnostic> read_pieces(const OdbcHandle& statement, Rows& out) {
  ColumnReader reader(statement);
  std::u16string text;
  while (reader.errors.empty()) {
    const SQLRETURN code = SQLFetch(statement.get());
    reader.errors = errors_of(statement, code);
    if (code == SQL_NO_DATA) break;
    if (reader.errors.empty()) reader.append_to(text);
  }
  if (!text.empty()) out.rows.emplace_back(1, column_text(text));
  return reader.errors;
}

}  // namespace

OdbcParameter::Type for_freetds(OdbcParameter::Type type) {
  if (type.size > 0) return type;
  type.size = INT32_MAX / 2;
  type.in_sql = SQL_LONGVARBINARY;
  if (type.in_c == SQL_C_WCHAR) type.in_sql = SQL_WLONGVARCHAR;
  if (type.in_c == SQL_C_CHAR) type.in_sql = SQL_LONGVARCHAR;
  return type;
}

Result<OdbcParameter> to_parameter(const Value& value, TextsAs texts) {
  if (const bool* const flag = value.as_bool())
    return fixed_parameter({SQL_C_BIT, SQL_BIT, 1}, *flag);
  if (value.is_int()) return fixed_parameter({SQL_C_SBIGINT, SQL_BIGINT, 19}, *value.as_int());
  if (const double* const real = value.as_real()) {
    if (std::isfinite(*real)) return fixed_parameter({SQL_C_DOUBLE, SQL_DOUBLE, 15}, *real);
    return refused("SQL Server cannot hold NaN or an infinite number", "store NULL or a text",
                   "22003");
  }
  if (value.as_decimal()) return decimal_parameter(value);
  if (value.as_time()) return time_parameter(*value.as_time(), value.time_detail());
  if (value.is_text()) return text_parameter(value.raw(), texts);
  if (!value.is_bytes()) return text_parameter(to_json(value), texts);
  if (value.is_readable() && texts != TextsAs::received)
    return text_parameter(value.letters(), texts);
  return varying(SQL_C_BINARY, SQL_VARBINARY, value.raw());
}

std::vector<Diagnostic> read_result(const OdbcHandle& statement, SQLSMALLINT columns, bool spools,
                                    Rows& out) {
  std::vector<SQLSMALLINT> types(static_cast<size_t>(columns));
  std::u16string name(257, 0);
  for (size_t i = 0; i < types.size(); ++i) {
    SQLSMALLINT size = 0;
    const SQLRETURN code =
        SQLDescribeColW(statement.get(), static_cast<SQLUSMALLINT>(i + 1), wide(name), 256, &size,
                        &types[i], nullptr, nullptr, nullptr);
    if (code < 0) return errors_of(statement, code);
    out.columns.push_back(from_utf16(name.substr(0, static_cast<size_t>(size))));
    if (types[i] == SQL_TYPE_TIMESTAMP && is_old_datetime(statement, i + 1)) types[i] = kThirdsTime;
  }
  if (columns == 1 && out.columns[0].ends_with(kPiecesColumn) && types[0] != SQL_LONGVARBINARY &&
      types[0] != SQL_VARBINARY)
    return read_pieces(statement, out);
  // As keys of an object they would replace each other.
  if (std::ranges::count(out.columns, "") > 1)
    for (size_t i = 0; i < types.size(); ++i)
      if (out.columns[i].empty()) out.columns[i] = "column" + std::to_string(i + 1);
  ColumnReader reader(statement);
  RowCollector rows(out, spools);
  while (true) {
    const SQLRETURN code = SQLFetch(statement.get());
    std::vector<Diagnostic> errors = errors_of(statement, code);
    if (code == SQL_NO_DATA || !errors.empty()) return errors;
    List row;
    row.reserve(types.size());
    for (const SQLSMALLINT type : types) {
      row.push_back(reader.read(static_cast<SQLUSMALLINT>(row.size() + 1), type));
      if (!reader.errors.empty()) return reader.errors;
    }
    rows.add(std::move(row));
  }
}

}  // namespace drom::sql
