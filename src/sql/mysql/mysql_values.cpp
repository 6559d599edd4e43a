#include "sql/mysql/mysql_values.hpp"

#include <array>
#include <chrono>
#include <cmath>
#include <cstring>

#include "base/byte_order.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/widened.hpp"
#include "codec/exact_number.hpp"
#include "drom/base/json.hpp"
#include "sql/row_spool.hpp"

namespace drom::sql {
namespace {

constexpr unsigned kBinaryCharset = 63;

MYSQL_TIME to_mysql(WallTime time) {
  using namespace std::chrono;
  const auto day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss clock(time - day);
  MYSQL_TIME out{};
  out.year = static_cast<unsigned>(static_cast<int>(date.year()));
  out.month = static_cast<unsigned>(date.month());
  out.day = static_cast<unsigned>(date.day());
  out.hour = static_cast<unsigned>(clock.hours().count());
  out.minute = static_cast<unsigned>(clock.minutes().count());
  out.second = static_cast<unsigned>(clock.seconds().count());
  out.second_part = static_cast<unsigned long>(clock.subseconds().count());
  out.time_type = MYSQL_TIMESTAMP_DATETIME;
  return out;
}

std::string date_text(const MYSQL_TIME& t) {
  return zero_padded(t.year, 4) + "-" + zero_padded(t.month, 2) + "-" + zero_padded(t.day, 2);
}

std::string time_text(const MYSQL_TIME& t) {
  std::string out = t.neg ? "-" : "";
  out += zero_padded(t.hour + (t.time_type == MYSQL_TIMESTAMP_TIME ? t.day * 24 : 0), 2) + ":" +
         zero_padded(t.minute, 2) + ":" + zero_padded(t.second, 2);
  if (t.second_part == 0) return out;
  std::string fraction = zero_padded(t.second_part, 6);
  while (fraction.back() == '0') fraction.pop_back();
  return out + "." + fraction;
}

// The server cuts a parameter to the range of its DECIMAL, also for a DOUBLE column: 1e-300 is 0.
bool fits_decimal(std::string_view text) {
  constexpr int64_t kDigitsMax = 65;
  if (std::ssize(text) <= kDigitsMax && text.find_first_of("eE") == std::string_view::npos)
    return true;
  const std::optional<codec::ExactNumber> number = codec::ExactNumber::parse(text);
  return !number || (number->exponent >= -kDigitsMax &&
                     std::ssize(number->digits) + number->exponent <= kDigitsMax);
}

// Hexadecimal digits mean the same in every sql_mode and character set.
std::string hex_literal(const char* charset, std::string_view bytes) {
  return std::string(charset) + " X'" + to_hex(bytes) + "'";
}

std::string mysql_literal(const MYSQL_BIND& bind) {
  const std::string_view bytes(static_cast<const char*>(bind.buffer), bind.buffer_length);
  switch (bind.buffer_type) {
    case MYSQL_TYPE_NULL: return "NULL";
    case MYSQL_TYPE_LONGLONG: return std::to_string(*static_cast<const int64_t*>(bind.buffer));
    case MYSQL_TYPE_DOUBLE: {
      std::array<char, 32> digits{};
      const double real = *static_cast<const double*>(bind.buffer);
      return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), real,
                                           std::chars_format::scientific)
                                 .ptr};
    }
    case MYSQL_TYPE_DATETIME: {
      const auto& time = *static_cast<const MYSQL_TIME*>(bind.buffer);
      return "TIMESTAMP'" + date_text(time) + " " + time_text(time) + "'";
    }
    case MYSQL_TYPE_BLOB: return hex_literal("_binary", bytes);
    default: break;
  }
  const bool number = bind.buffer_type == MYSQL_TYPE_NEWDECIMAL &&
                      bytes.find_first_not_of("+-.eE0123456789") == std::string_view::npos;
  return number ? std::string(bytes) : hex_literal("_utf8mb4", bytes);
}

// "2026-11-30 12:00:00.5", a date alone, or a time like "-100:00:00".
MYSQL_TIME parse_mysql_time(std::string_view text, enum_field_types type) {
  MYSQL_TIME out{};
  out.neg = text.starts_with('-') ? 1 : 0;
  if (out.neg != 0) text.remove_prefix(1);
  const std::array parts = {&out.year, &out.month, &out.day, &out.hour, &out.minute, &out.second};
  for (size_t i = type == MYSQL_TYPE_TIME ? 3 : 0; i < parts.size(); ++i) {
    const std::string_view digits = text.substr(0, text.find_first_of("- :."));
    to_number(digits, *parts[i]);
    text.remove_prefix(std::min(text.size(), digits.size() + 1));
  }
  to_number((std::string(text) + "000000").substr(0, 6), out.second_part);
  return out;
}

bool is_json(const MYSQL_FIELD& field) {
  if (field.type == MYSQL_TYPE_JSON) return true;
  MARIADB_CONST_STRING format{};  // MariaDB: a text with a check
  return mariadb_field_attr(&format, &field, MARIADB_FIELD_ATTR_FORMAT_NAME) == 0 &&
         std::string_view(format.str, format.length) == "json";
}

}  // namespace

void MysqlParams::point(enum_field_types type, const void* data, size_t size) {
  MYSQL_BIND bind{};
  bind.buffer_type = type;
  bind.buffer = const_cast<void*>(data);
  bind.buffer_length = size;
  bind.length_value = size;
  bind.length = nullptr;
  binds_.push_back(bind);
  bytes_ += size + 10;
}

Result<void> MysqlParams::add(const Value& value) {
  const auto text = [this](std::string_view t) { point(MYSQL_TYPE_STRING, t.data(), t.size()); };
  switch (value.kind()) {
    case Value::Kind::null: point(MYSQL_TYPE_NULL, nullptr, 0); return {};
    case Value::Kind::boolean:
      numbers_.push_back(*value.as_bool() ? 1 : 0);
      point(MYSQL_TYPE_LONGLONG, &numbers_.back(), sizeof(int64_t));
      return {};
    case Value::Kind::integer:
      numbers_.push_back(*value.as_int());
      point(MYSQL_TYPE_LONGLONG, &numbers_.back(), sizeof(int64_t));
      return {};
    case Value::Kind::real:
      if (!std::isfinite(*value.as_real())) {
        Error error(ErrorKind::rejected, "MySQL cannot hold NaN or an infinite number",
                    "store NULL or a text");
        error.type = "22003";
        return error;
      }
      reals_.push_back(*value.as_real());
      point(MYSQL_TYPE_DOUBLE, &reals_.back(), sizeof(double));
      return {};
    case Value::Kind::decimal: {
      const std::string& digits = value.as_decimal()->digits;
      point(fits_decimal(digits) ? MYSQL_TYPE_NEWDECIMAL : MYSQL_TYPE_STRING, digits.data(),
            digits.size());
      return {};
    }
    case Value::Kind::text: text(*value.as_text()); return {};
    case Value::Kind::bytes: {
      // As a text it is converted to the character set of its column.
      if (value.is_readable()) return text(value.letters()), Result<void>();
      const std::string_view bytes = value.as_bytes()->view();
      point(MYSQL_TYPE_BLOB, bytes.empty() ? "" : bytes.data(), bytes.size());
      return {};
    }
    case Value::Kind::time:
      times_.push_back(to_mysql(zone_ ? zone_->to_local(*value.as_time()) : *value.as_time()));
      point(MYSQL_TYPE_DATETIME, &times_.back(), sizeof(MYSQL_TIME));
      return {};
    case Value::Kind::list:
    case Value::Kind::object:
      owned_.push_back(to_json(value));
      text(owned_.back());
      return {};
  }
  return {};
}

std::string MysqlParams::immediate(std::string_view sql) const {
  std::string out = "EXECUTE IMMEDIATE " + hex_literal("_utf8mb4", sql);
  for (const MYSQL_BIND& bind : binds_)
    out += (&bind == binds_.data() ? " USING " : ", ") + mysql_literal(bind);
  return out;
}

MysqlColumns::Form MysqlColumns::form_of(const MYSQL_FIELD& field) {
  switch (field.type) {
    case MYSQL_TYPE_TINY: return field.length == 1 ? Form::flag : Form::integer;
    case MYSQL_TYPE_SHORT:
    case MYSQL_TYPE_INT24:
    case MYSQL_TYPE_LONG:
    case MYSQL_TYPE_LONGLONG:
    case MYSQL_TYPE_YEAR: return Form::integer;
    case MYSQL_TYPE_FLOAT: return Form::small_real;
    case MYSQL_TYPE_DOUBLE: return Form::real;
    case MYSQL_TYPE_DECIMAL:
    case MYSQL_TYPE_NEWDECIMAL: return Form::decimal;
    case MYSQL_TYPE_DATE:
    case MYSQL_TYPE_TIME:
    case MYSQL_TYPE_DATETIME:
    case MYSQL_TYPE_TIMESTAMP: return Form::moment;
    case MYSQL_TYPE_BIT: return Form::bits;
    default: break;
  }
  if (is_json(field)) return Form::json;
  // UUID and INET columns of MariaDB are texts that claim to be binary.
  MARIADB_CONST_STRING type{};
  const bool named =
      mariadb_field_attr(&type, &field, MARIADB_FIELD_ATTR_DATA_TYPE_NAME) == 0 && type.length > 0;
  const bool text = field.charsetnr != kBinaryCharset || (named && field.type == MYSQL_TYPE_STRING);
  return text ? Form::text : Form::bytes;
}

MysqlColumns::MysqlColumns(MYSQL_RES* metadata, const SessionZone* zone, bool of_route,
                           bool session_in_utc)
    : zone_(zone), of_route_(of_route), session_in_utc_(session_in_utc) {
  const unsigned count = mysql_num_fields(metadata);
  const MYSQL_FIELD* const fields = mysql_fetch_fields(metadata);
  names_.reserve(count);
  columns_.resize(count);
  binds_.resize(count);
  for (unsigned i = 0; i < count; ++i) {
    names_.emplace_back(fields[i].name, fields[i].name_length);
    Column& column = columns_[i];
    column.form = form_of(fields[i]);
    column.is_unsigned = (fields[i].flags & UNSIGNED_FLAG) != 0;
    column.shown = fields[i].length;
    column.type = fields[i].type;
    MYSQL_BIND& bind = binds_[i];
    bind = MYSQL_BIND{};
    bind.length = &column.length;
    bind.is_null = &column.is_null;
    bind.error = &column.error;
    switch (column.form) {
      case Form::integer:
      case Form::flag:
        bind.buffer_type = MYSQL_TYPE_LONGLONG;
        bind.buffer = &column.number;
        bind.buffer_length = sizeof column.number;
        bind.is_unsigned = column.is_unsigned ? 1 : 0;
        break;
      case Form::real:
        bind.buffer_type = MYSQL_TYPE_DOUBLE;
        bind.buffer = &column.real;
        bind.buffer_length = sizeof column.real;
        break;
      case Form::small_real:
        bind.buffer_type = MYSQL_TYPE_FLOAT;
        bind.buffer = &column.small;
        bind.buffer_length = sizeof column.small;
        break;
      case Form::moment:
        bind.buffer_type = column.type;
        bind.buffer = &column.time;
        bind.buffer_length = sizeof column.time;
        break;
      default:  // fetched by itself, once its length is known
        bind.buffer_type = MYSQL_TYPE_BLOB;
        bind.buffer = &nothing_;
        bind.buffer_length = 0;
        break;
    }
  }
}

Result<Value> MysqlColumns::value(MYSQL_STMT* statement, unsigned index) {
  Column& column = columns_[index];
  if (column.is_null) return Value();
  if (binds_[index].buffer != &nothing_) return value(column, {});
  std::string raw(column.length, '\0');
  if (!raw.empty()) {
    MYSQL_BIND bind{};
    bind.buffer_type = MYSQL_TYPE_BLOB;
    bind.buffer = raw.data();
    bind.buffer_length = raw.size();
    unsigned long length = 0;
    my_bool is_null = 0;
    my_bool error = 0;
    bind.length = &length;
    bind.is_null = &is_null;
    bind.error = &error;
    if (mysql_stmt_fetch_column(statement, &bind, index, 0) != 0 || length != raw.size())
      return Error(ErrorKind::bug, "a column could not be read");
  }
  return value(column, std::move(raw));
}

// The zero dates of old tables stay text.
Value MysqlColumns::moment(const MYSQL_TIME& t, enum_field_types type) {
  using namespace std::chrono;
  if (type == MYSQL_TYPE_DATE) return date_text(t);
  if (type == MYSQL_TYPE_TIME) return time_text(t);
  const year_month_day date(year(static_cast<int>(t.year)), month(t.month), day(t.day));
  if (!date.ok() || t.year == 0) return date_text(t) + " " + time_text(t);
  const WallTime local(sys_days(date) + hours(t.hour) + minutes(t.minute) + seconds(t.second) +
                       microseconds(t.second_part));
  if (session_in_utc_ && type != MYSQL_TYPE_DATETIME) return local;
  has_unclear_time_ |= zone_ && !zone_->occurs_once(local);
  const WallTime time = zone_ ? zone_->to_moment(local) : local;
  return of_route_ && type == MYSQL_TYPE_DATETIME ? time_with_digits(time, local) : time;
}

Value MysqlColumns::value(const Column& column, std::string raw) {
  switch (column.form) {
    case Form::flag:
      if (column.number == 0 || column.number == 1) return Value(column.number == 1);
      return Value(column.number);
    case Form::integer:
      if (column.is_unsigned && column.number < 0)
        return Value(Decimal{std::to_string(static_cast<uint64_t>(column.number))});
      return Value(column.number);
    case Form::real: return Value(column.real);
    case Form::small_real: return Value(widened(column.small));
    case Form::moment: return moment(column.time, column.type);
    case Form::decimal: return Value(Decimal{std::move(raw)});
    case Form::bytes: return Value(Bytes(std::move(raw)));
    case Form::bits: {
      const uint64_t number = big_endian(raw);
      if (column.shown == 1) return Value(number == 1);
      if (number > static_cast<uint64_t>(INT64_MAX)) return Value(Decimal{std::to_string(number)});
      return Value(static_cast<int64_t>(number));
    }
    case Form::json: {
      Result<Value> document = parse_json(raw);
      if (document) document->set_former(Value::Former::json_value);
      if (document) return std::move(*document);
      return Value(std::move(raw));
    }
    default: return Value(std::move(raw));
  }
}

Result<List> MysqlColumns::row(MYSQL_STMT* statement) {
  List out;
  out.reserve(columns_.size());
  for (unsigned i = 0; i < columns_.size(); ++i) {
    Result<Value> v = value(statement, i);
    if (!v) return v.error();
    out.push_back(std::move(*v));
  }
  return out;
}

void MysqlColumns::parse(Column& column, const std::string& text) {
  uint64_t large = 0;
  switch (column.form) {
    case Form::flag:
    case Form::integer:
      if (!to_number(text, column.number) && to_number(text, large))
        column.number = static_cast<int64_t>(large);
      break;
    case Form::real: to_number(text, column.real); break;
    case Form::small_real: to_number(text, column.small); break;
    case Form::moment: column.time = parse_mysql_time(text, column.type); break;
    default: break;
  }
}

Rows MysqlColumns::text_rows(MYSQL_RES* result, bool spools) {
  Rows out;
  RowCollector rows(out, spools);
  out.columns = names_;
  while (MYSQL_ROW texts = mysql_fetch_row(result)) {
    const unsigned long* const lengths = mysql_fetch_lengths(result);
    List values(columns_.size());
    for (size_t i = 0; i < columns_.size(); ++i) {
      if (!texts[i]) continue;
      std::string text(texts[i], lengths[i]);
      parse(columns_[i], text);
      values[i] = value(columns_[i], std::move(text));
    }
    rows.add(std::move(values));
  }
  out.has_unclear_time = has_unclear_time_;
  return out;
}

}  // namespace drom::sql
