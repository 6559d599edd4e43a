#include "net/amqp/type_names.hpp"

#include <bit>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "spi/header_types.hpp"

namespace drom::amqp {
namespace {

struct NamedType {
  std::string_view name;
  Type type;
  int64_t least = 0;  // of an integer
  int64_t most = 0;
  std::string_view descriptor{};
};

constexpr std::string_view kDateTimeOffsetName = "datetime-offset.";
constexpr NamedType kNamedTypes[] = {
    {"byte", Type::int8, INT8_MIN, INT8_MAX},
    {"short", Type::int16, INT16_MIN, INT16_MAX},
    {"int", Type::int32, INT32_MIN, INT32_MAX},
    {"long", Type::int64, INT64_MIN, INT64_MAX},
    {"float", Type::float32},
    {"double", Type::float64},
    {"ubyte", Type::uint8, 0, UINT8_MAX},
    {"ushort", Type::uint16, 0, UINT16_MAX},
    {"uint", Type::uint32, 0, UINT32_MAX},
    {"ulong", Type::uint64},
    {"char", Type::character},
    {"timestamp", Type::timestamp},
    {"uuid", Type::uuid},
    {"symbol", Type::symbol},
    {"decimal32", Type::decimal32},
    {"decimal64", Type::decimal64},
    {"decimal128", Type::decimal128},
    {"timespan", Type::int64, INT64_MIN, INT64_MAX, "com.microsoft:timespan"},
    {"uri", Type::string, 0, 0, "com.microsoft:uri"},
};
constexpr std::ptrdiff_t kJmsTypes = 6;  // the first ones

const NamedType* named_type(std::string_view name) {
  const NamedType* const found = std::ranges::find(kNamedTypes, name, &NamedType::name);
  return found == std::end(kNamedTypes) ? nullptr : found;
}

Data uuid_of(std::string_view text) {
  std::string raw = from_hex(replace_all(text, "-", "")).value_or("");
  raw.resize(16);
  return Data::uuid(std::move(raw));
}

Data character_of(std::string_view utf8) {
  uint32_t code = 0;
  for (const unsigned char byte : utf8.substr(0, 4))
    code = code << 6U | (byte & (0x7FU >> std::countl_one(byte)));
  return Data::of(Type::character, code);
}

// The caller checks that this reads as `value` again.
Data candidate(const Value& value, Type type) {
  const std::string_view raw = value.raw();
  uint64_t bits = 0;
  switch (type) {
    case Type::uuid: return uuid_of(raw);
    case Type::character: return character_of(raw);
    case Type::timestamp:
      return value.as_time() ? from_value(value) : Data::of(type, value.to_int().value_or(0));
    case Type::decimal32:
    case Type::decimal64:
      for (const unsigned char byte : raw.substr(0, 8)) bits = bits << 8U | byte;
      return Data::of(type, static_cast<int64_t>(bits));
    case Type::decimal128: return raw.size() == 16 ? Data{type, 0, std::string(raw), {}} : Data();
    case Type::symbol:
      if (std::ranges::any_of(raw, [](unsigned char c) { return c > 0x7F; })) return {};
      return Data::symbol(std::string(raw));
    default: return Data::string(std::string(raw));
  }
}

std::optional<Data> in_plain_type(const Value& value, const NamedType& named) {
  const Type type = named.type;
  if (named.most != 0) {
    const int64_t* const number = value.as_int();
    if (!number || *number < named.least || *number > named.most) return std::nullopt;
    return Data::of(type, *number);
  }
  if (type == Type::uint64) {
    uint64_t number = 0;
    if (!value.is_number() || !to_number(value.to_text(), number)) return std::nullopt;
    return Data::of(type, static_cast<int64_t>(number));
  }
  if (type == Type::float32) {
    const std::optional<float> number = exact_float(value);
    if (!number) return std::nullopt;
    return Data::of(type, std::bit_cast<uint32_t>(*number));
  }
  if (type == Type::float64) {
    const std::optional<double> number = exact_double(value);
    if (!number) return std::nullopt;
    return Data::of(type, std::bit_cast<int64_t>(*number));
  }
  Data out = candidate(value, type);
  if (out.is_null() || !(to_value(out) == value)) return std::nullopt;
  return out;
}

}  // namespace

std::string type_name(const Data& data) {
  const bool described = data.type == Type::described;
  const Data& inner = described ? data.items[1] : data;
  const std::string_view descriptor = described ? data.items[0].bytes : std::string_view();
  // A time has microseconds, so the note keeps the last digit of the ticks.
  if (descriptor == kDateTimeOffset && to_value(data).as_time())
    return std::string(kDateTimeOffsetName) + std::to_string(inner.number % 10);
  for (const NamedType& named : kNamedTypes)
    if (named.type == inner.type && named.descriptor == descriptor) return std::string(named.name);
  return {};
}

std::optional<Data> in_type(const Value& value, std::string_view type) {
  if (uint8_t last = 0; type.starts_with(kDateTimeOffsetName) && value.as_time() &&
                        to_number(type.substr(kDateTimeOffsetName.size()), last)) {
    const int64_t since_1970_us = value.as_time()->time_since_epoch().count();
    if (since_1970_us < kYearOneUs || since_1970_us > kYear9999EndUs) return std::nullopt;
    return Data::described(Data::symbol(std::string(kDateTimeOffset)),
                           Data::of(Type::int64, (since_1970_us - kYearOneUs) * 10 + last % 10));
  }
  const NamedType* const named = named_type(type);
  std::optional<Data> out = named ? in_plain_type(value, *named) : std::nullopt;
  if (!out || named->descriptor.empty()) return out;
  return Data::described(Data::symbol(std::string(named->descriptor)), std::move(*out));
}

bool is_jms_type(std::string_view type) {
  const NamedType* const named = named_type(type);
  return named && named - kNamedTypes < kJmsTypes;
}

}  // namespace drom::amqp
