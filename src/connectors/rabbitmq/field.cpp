#include "connectors/rabbitmq/field.hpp"

#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "connectors/rabbitmq/message.hpp"
#include "spi/header_types.hpp"

namespace drom::rabbitmq {
namespace {

constexpr uint64_t kLastSecond = 253'402'300'799;  // of the year 9999

Value unsigned_value(uint64_t number) {
  if (number > INT64_MAX) return Decimal{std::to_string(number)};
  return static_cast<int64_t>(number);
}

// Clients such as pika write the 32 bits with a sign.
Value decimal_value(amqp_decimal_t decimal) {
  const int64_t number = static_cast<int32_t>(decimal.value);
  std::string digits = std::to_string(std::abs(number));
  const size_t places = decimal.decimals;
  if (digits.size() <= places) digits.insert(0, places + 1 - digits.size(), '0');
  if (places > 0) digits.insert(digits.size() - places, ".");
  return Decimal{(number < 0 ? "-" : "") + digits};
}

std::optional<amqp_decimal_t> decimal_of(const Value& value) {
  std::string digits = value.is_number() ? value.to_text() : "";
  const size_t point = digits.find('.');
  const size_t places = point == std::string::npos ? 0 : digits.size() - point - 1;
  if (point != std::string::npos) digits.erase(point, 1);
  int32_t number = 0;
  if (places > UINT8_MAX || !to_number(digits, number)) return std::nullopt;
  return amqp_decimal_t{static_cast<uint8_t>(places), static_cast<uint32_t>(number)};
}

std::pair<Value, std::string_view> simple_value(const amqp_field_value_t& field) {
  const auto& all = field.value;
  switch (field.kind) {
    case AMQP_FIELD_KIND_BOOLEAN: return {all.boolean != 0, ""};
    case AMQP_FIELD_KIND_I8: return {int64_t{all.i8}, "byte"};
    case AMQP_FIELD_KIND_U8: return {int64_t{all.u8}, "ubyte"};
    case AMQP_FIELD_KIND_I16: return {int64_t{all.i16}, "short"};
    case AMQP_FIELD_KIND_U16: return {int64_t{all.u16}, "ushort"};
    case AMQP_FIELD_KIND_I32: return {int64_t{all.i32}, "int"};
    case AMQP_FIELD_KIND_U32: return {int64_t{all.u32}, "uint"};
    case AMQP_FIELD_KIND_I64: return {int64_t{all.i64}, "long"};
    case AMQP_FIELD_KIND_U64: return {unsigned_value(all.u64), ""};
    case AMQP_FIELD_KIND_F32: return {double{all.f32}, "float"};
    case AMQP_FIELD_KIND_F64: return {all.f64, "double"};
    case AMQP_FIELD_KIND_DECIMAL: return {decimal_value(all.decimal), "decimal"};
    case AMQP_FIELD_KIND_BYTES: return {Bytes(std::string(view(all.bytes))), ""};
    case AMQP_FIELD_KIND_UTF8: {
      Value text = text_or_bytes(view(all.bytes));
      const std::string_view type = text.is_text() ? "" : "longstr";
      return {std::move(text), type};
    }
    case AMQP_FIELD_KIND_TIMESTAMP:
      if (all.u64 > kLastSecond) return {unsigned_value(all.u64), "seconds"};
      return {at_second(all.u64), "timestamp"};
    default: return {};
  }
}

template <class Number>
bool put_field(const Value& value, amqp_field_value_kind_t kind, Number& place, uint8_t& out) {
  if (!value.is_int() || !std::in_range<Number>(*value.as_int())) return false;
  place = static_cast<Number>(*value.as_int());
  out = kind;
  return true;
}

template <class Number>
bool put_field(std::optional<Number> number, amqp_field_value_kind_t kind, Number& place,
               uint8_t& out) {
  if (!number) return false;
  place = *number;
  out = kind;
  return true;
}

// False if the type cannot hold the value.
bool put_in_type(const Value& value, std::string_view type, amqp_field_value_t& out) {
  auto& all = out.value;
  uint8_t& kind = out.kind;
  if (type == "byte") return put_field(value, AMQP_FIELD_KIND_I8, all.i8, kind);
  if (type == "ubyte") return put_field(value, AMQP_FIELD_KIND_U8, all.u8, kind);
  if (type == "short") return put_field(value, AMQP_FIELD_KIND_I16, all.i16, kind);
  if (type == "ushort") return put_field(value, AMQP_FIELD_KIND_U16, all.u16, kind);
  if (type == "int") return put_field(value, AMQP_FIELD_KIND_I32, all.i32, kind);
  if (type == "uint") return put_field(value, AMQP_FIELD_KIND_U32, all.u32, kind);
  if (type == "float") return put_field(exact_float(value), AMQP_FIELD_KIND_F32, all.f32, kind);
  if (type == "double") return put_field(exact_double(value), AMQP_FIELD_KIND_F64, all.f64, kind);
  if (type == "decimal")
    return put_field(decimal_of(value), AMQP_FIELD_KIND_DECIMAL, all.decimal, kind);
  if (uint64_t number = 0;
      type == "seconds" && value.is_number() && to_number(value.to_text(), number))
    return put_field(std::optional(number), AMQP_FIELD_KIND_TIMESTAMP, all.u64, kind);
  if (type == "longstr" && value.is_bytes())
    return put_field(std::optional(bytes(value.raw())), AMQP_FIELD_KIND_UTF8, all.bytes, kind);
  return false;
}

}  // namespace

WallTime at_second(uint64_t seconds) {
  return WallTime(std::chrono::seconds(static_cast<int64_t>(std::min(seconds, kLastSecond))));
}

Value from_field(const amqp_field_value_t& field, std::string& types) {
  if (field.kind == AMQP_FIELD_KIND_ARRAY) {
    List out;
    for (int i = 0; i < field.value.array.num_entries; ++i)
      out.push_back(from_field(field.value.array.entries[i], types));
    return out;
  }
  if (field.kind == AMQP_FIELD_KIND_TABLE) {
    Object out;
    for (int i = 0; i < field.value.table.num_entries; ++i) {
      const amqp_table_entry_t& entry = field.value.table.entries[i];
      out.set(view(entry.key), from_field(entry.value, types));
    }
    return out;
  }
  std::pair<Value, std::string_view> simple = simple_value(field);
  types.append(simple.second) += ',';
  return std::move(simple.first);
}

amqp_field_value_t to_field(const Value& value, std::string_view type) {
  amqp_field_value_t out{};
  if (!type.empty() && put_in_type(value, type, out)) return out;
  switch (value.kind()) {
    case Value::Kind::boolean:
      out.kind = AMQP_FIELD_KIND_BOOLEAN;
      out.value.boolean = *value.as_bool() ? 1 : 0;
      break;
    case Value::Kind::integer:
      out.kind = AMQP_FIELD_KIND_I64;
      out.value.i64 = *value.as_int();
      break;
    case Value::Kind::real:
      out.kind = AMQP_FIELD_KIND_F64;
      out.value.f64 = *value.as_real();
      break;
    case Value::Kind::bytes: {
      const bool text = value.is_readable();  // a body that a step has put into a header
      out.kind = text ? AMQP_FIELD_KIND_UTF8 : AMQP_FIELD_KIND_BYTES;
      out.value.bytes = bytes(text ? value.letters() : value.raw());
      break;
    }
    case Value::Kind::time:
      out.kind = AMQP_FIELD_KIND_TIMESTAMP;
      out.value.u64 = static_cast<uint64_t>(
          std::chrono::floor<std::chrono::seconds>(value.as_time()->time_since_epoch()).count());
      break;
    case Value::Kind::text:
      out.kind = AMQP_FIELD_KIND_UTF8;
      out.value.bytes = bytes(*value.as_text());
      break;
    case Value::Kind::decimal:
      out.kind = AMQP_FIELD_KIND_UTF8;  // its digits: AMQP's own decimals are 32 bits
      out.value.bytes = bytes(value.as_decimal()->digits);
      break;
    default: out.kind = AMQP_FIELD_KIND_VOID; break;
  }
  return out;
}

}  // namespace drom::rabbitmq
