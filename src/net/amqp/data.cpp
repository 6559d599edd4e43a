#include "net/amqp/data.hpp"

#include <bit>
#include <set>

#include "base/byte_order.hpp"
#include "base/hex.hpp"
#include "base/utf8.hpp"
#include "base/widened.hpp"
#include "model/body_text.hpp"

namespace drom::amqp {
namespace {

constexpr size_t kDepthMax = 64;
constexpr size_t kDescriptorBytesMax = 255;  // in an array, where each item gets a copy

// The upper half of a format code gives the width of the value, or of its size field.
size_t width_of(unsigned code) {
  if (code >= 0xa0) return (code & 0x10U) != 0 ? 4 : 1;
  return code < 0x50 ? 0 : size_t{1} << ((code >> 4U) - 5);
}

void put_constructor(const Data& data, std::string& out) {
  out += static_cast<char>(data.type);
  if (data.type != Type::described) return;
  encode(data.items[0], out);
  put_constructor(data.items[1], out);
}

void put_content(const Data& data, std::string& out) {
  if (data.type == Type::described) return put_content(data.items[1], out);
  if (data.type < Type::decimal128)
    return append_big_endian(out, static_cast<uint64_t>(data.number),
                             width_of(static_cast<unsigned>(data.type)));
  if (data.type < Type::list) {
    if (data.type >= Type::binary) append_big_endian(out, data.bytes.size(), 4);
    out += data.bytes;
    return;
  }
  const size_t start = out.size();
  append_big_endian(out, data.items.size(), 8);  // the size, which is not known yet, and the count
  if (data.type == Type::array) {
    put_constructor(data.items.empty() ? Data() : data.items[0], out);
    for (const Data& item : data.items) put_content(item, out);
  } else {
    for (const Data& item : data.items) encode(item, out);
  }
  const size_t size = out.size() - start - 4;
  for (size_t i = 0; i < 4; ++i) out[start + i] = static_cast<char>(size >> (24 - 8 * i));
}

std::optional<Type> type_of(unsigned code) {
  switch (code) {
    case 0x41:
    case 0x42: return Type::boolean;
    case 0x43:
    case 0x52: return Type::uint32;
    case 0x44:
    case 0x53: return Type::uint64;
    case 0x45: return Type::list;
    case 0x54: return Type::int32;
    case 0x55: return Type::int64;
    default: break;
  }
  constexpr std::string_view kWidest =
      "\x40\x50\x51\x56\x60\x61\x70\x71\x72\x73\x74\x80\x81\x82\x83\x84\x94\x98\xb0\xb1\xb3\xd0\xd1"
      "\xf0";
  if (code >= 0xa0) code |= 0x10U;
  if (!kWidest.contains(static_cast<char>(code))) return std::nullopt;
  return static_cast<Type>(code);
}

// Each function returns false after it has set `problem`.
struct Reader {
  size_t& items_left;
  const char* problem = nullptr;

  bool fail(const char* why) {
    problem = why;
    return false;
  }
  bool take(std::string_view& in, size_t size, std::string_view& out) {
    if (size > in.size()) return fail("a value is cut off");
    out = in.substr(0, size);
    in.remove_prefix(size);
    return true;
  }
  bool number(std::string_view& in, size_t width, uint64_t& out) {
    std::string_view raw;
    if (!take(in, width, raw)) return false;
    out = big_endian(raw);
    return true;
  }
  bool make_items(Data& out, size_t count, size_t depth) {
    if (depth >= kDepthMax) return fail("values are nested deeper than 64");
    if (count > items_left) return fail("there are more than 1000000 items");
    items_left -= count;
    out.items.resize(count);
    return true;
  }

  bool value(std::string_view& in, Data& out, size_t depth) {
    uint64_t code = 0;
    if (!number(in, 1, code)) return false;
    if (code != 0) return content(in, static_cast<unsigned>(code), out, depth);
    out.type = Type::described;
    return make_items(out, 2, depth) && value(in, out.items[0], depth + 1) &&
           value(in, out.items[1], depth + 1);
  }

  bool content(std::string_view& in, unsigned code, Data& out, size_t depth) {
    const std::optional<Type> type = type_of(code);
    if (!type) return fail("a format code is unknown");
    out.type = *type;
    const size_t width = width_of(code);
    uint64_t head = width;
    if (width < 16 && !number(in, width, head)) return false;
    if (code < 0x90) {
      const bool has_sign =
          type == Type::int8 || type == Type::int16 || type == Type::int32 || type == Type::int64;
      const size_t shift = has_sign ? 64 - 8 * width : 0;
      out.number = static_cast<int64_t>(head << shift) >> shift;
      if (type == Type::boolean) out.number = code == 0x41 || head != 0 ? 1 : 0;
      return true;
    }
    std::string_view inside;
    if (!take(in, head, inside)) return false;
    if (code >= 0xc0) return compound(inside, width, out, depth);
    out.bytes = inside;
    return true;
  }

  bool compound(std::string_view in, size_t width, Data& out, size_t depth) {
    uint64_t count = 0;
    if (!number(in, width, count)) return false;
    // Only the items of an array can have no width.
    if (count > in.size() + (out.type == Type::array ? 255 : 0)) return fail("items are missing");
    if (out.type == Type::map && count % 2 != 0) return fail("a key of a map has no value");
    if (!make_items(out, count, depth)) return false;
    if (out.type == Type::array) return count == 0 || array(in, out, depth + 1);
    for (Data& item : out.items)
      if (!value(in, item, depth + 1)) return false;
    return true;
  }

  bool array(std::string_view in, Data& out, size_t depth) {
    uint64_t code = 0;
    Data descriptor;
    if (!number(in, 1, code)) return false;
    const bool described = code == 0;
    if (described && (!value(in, descriptor, depth) || !number(in, 1, code))) return false;
    if (!descriptor.items.empty() || descriptor.bytes.size() > kDescriptorBytesMax)
      return fail("the descriptor of an array is too large");
    for (Data& item : out.items) {
      if (described) {
        if (!make_items(item, 2, depth)) return false;
        item.type = Type::described;
        item.items[0] = descriptor;
      }
      if (!content(in, static_cast<unsigned>(code), described ? item.items[1] : item, depth))
        return false;
    }
    return true;
  }
};

std::string uuid_text(std::string_view raw) { return with_uuid_dashes(to_hex(raw)); }

Value described_value(const Data& descriptor, const Data& value) {
  const int64_t since_1970_us = value.number / 10 + kYearOneUs;
  if (descriptor.bytes == kDateTimeOffset && value.type == Type::int64 && value.number >= 0 &&
      since_1970_us <= kYear9999EndUs)
    return WallTime(microseconds(since_1970_us));
  return to_value(value);
}

Value object_of(const Data& map) {
  Object out;
  std::set<std::string> seen;
  for (size_t i = 0; i + 1 < map.items.size(); i += 2) {
    // As JSON text, keys within keys would double their escapes at each level.
    const Data& key = map.items[i];
    std::string name = key.items.empty() ? to_value(key).to_text() : "#" + std::to_string(i / 2);
    if (seen.insert(name).second) out.append(std::move(name), to_value(map.items[i + 1]));
  }
  return out;
}

Data of_double(double number) { return Data::of(Type::float64, std::bit_cast<int64_t>(number)); }

// The digits without sign, point, exponent and outer zeros.
std::string significant(std::string_view number) {
  std::string out(number.substr(0, number.find_first_of("eE")));
  std::erase_if(out, [](char c) { return c < '0' || c > '9'; });
  out.erase(0, out.find_first_not_of('0'));
  out.erase(out.find_last_not_of('0') + 1);
  return out;
}

}  // namespace

Data Data::described(Data descriptor, Data value) {
  Data out = of(Type::described, 0);
  out.items.reserve(2);
  out.items.push_back(std::move(descriptor));
  out.items.push_back(std::move(value));
  return out;
}

Data Data::described(int64_t code, Data value) {
  return described(of(Type::uint64, code), std::move(value));
}

std::optional<int64_t> Data::integer() const {
  const bool whole = type >= Type::uint8 && type <= Type::int64 && static_cast<int>(type) % 16 < 2;
  if ((!whole && type != Type::timestamp) || (type == Type::uint64 && number < 0))
    return std::nullopt;
  return number;
}

const Data* Data::find(std::string_view key) const {
  if (type != Type::map) return nullptr;
  for (size_t i = 0; i + 1 < items.size(); i += 2)
    if (items[i].is_text() && items[i].bytes == key) return &items[i + 1];
  return nullptr;
}

Data& Data::add(Data key, Data value) {
  type = Type::map;
  if (items.empty()) items.reserve(8);
  items.push_back(std::move(key));
  items.push_back(std::move(value));
  return *this;
}

void encode(const Data& data, std::string& out) {
  if (data.type == Type::described) {
    out += '\0';
    for (const Data& item : data.items) encode(item, out);
  } else if (data.type == Type::boolean) {
    append_big_endian(out, data.number != 0 ? 0x41 : 0x42, 1);
  } else if (data.type == Type::uint64 && data.number >= 0 && data.number < 256) {
    append_big_endian(out, 0x5300 + static_cast<uint64_t>(data.number), 2);
  } else if ((data.is_text() || data.type == Type::binary) && data.bytes.size() < 256) {
    append_big_endian(out, static_cast<uint64_t>(data.type) - 0x10, 1);
    append_big_endian(out, data.bytes.size(), 1);
    out += data.bytes;
  } else {
    put_constructor(data, out);
    put_content(data, out);
  }
}

Result<Data> decode(std::string_view& bytes, size_t& items_left) {
  Reader reader{items_left};
  Data out;
  if (reader.value(bytes, out, 0)) return out;
  return Error(ErrorKind::data, std::string("invalid AMQP data: ") + reader.problem);
}

Result<Data> decode(std::string_view& bytes) {
  size_t items_left = kItemsMax;
  return decode(bytes, items_left);
}

Value to_value(const Data& data) {
  std::string text;
  switch (data.type) {
    case Type::null: return {};
    case Type::described: return described_value(data.items[0], data.items[1]);
    case Type::boolean: return data.number != 0;
    case Type::float32: return widened(std::bit_cast<float>(static_cast<uint32_t>(data.number)));
    case Type::float64: return std::bit_cast<double>(data.number);
    case Type::uint64:
      if (data.number >= 0) return data.number;
      return Decimal{std::to_string(static_cast<uint64_t>(data.number))};
    case Type::timestamp:
      if (data.number < kYearOneUs / 1000 || data.number > kYear9999EndUs / 1000)
        return data.number;
      return WallTime(milliseconds(data.number));
    case Type::character:
      if (data.number > 0x10ffff || (data.number >= 0xd800 && data.number < 0xe000))
        return data.number;
      append_utf8(text, static_cast<uint32_t>(data.number));
      return text;
    case Type::decimal32:
    case Type::decimal64:
    case Type::decimal128: put_content(data, text); return Bytes(std::move(text));
    case Type::uuid: return uuid_text(data.bytes);
    case Type::binary: return Bytes(data.bytes);
    case Type::string:
    case Type::symbol: return text_or_bytes(data.bytes);
    case Type::map: return object_of(data);
    case Type::list:
    case Type::array: {
      List out;
      for (const Data& item : data.items) out.push_back(to_value(item));
      return out;
    }
    default: return data.number;
  }
}

Data from_value(const Value& value) {
  Data out;
  switch (value.kind()) {
    case Value::Kind::null: break;
    case Value::Kind::boolean: return Data::boolean(*value.as_bool());
    case Value::Kind::integer: return Data::of(Type::int64, *value.as_int());
    case Value::Kind::real: return of_double(*value.as_real());
    case Value::Kind::decimal: {
      const std::string& digits = value.as_decimal()->digits;
      const std::optional<double> near = value.to_double();
      if (near && significant(Value(*near).to_text()) == significant(digits))
        return of_double(*near);
      return Data::string(digits);
    }
    case Value::Kind::text:
      if (find_invalid_utf8(value.raw()) != std::string_view::npos)
        return Data::binary(*value.as_text());
      return Data::string(*value.as_text());
    case Value::Kind::bytes:
      if (value.is_readable()) return Data::string(std::string(value.as_bytes()->in_utf8()));
      return Data::binary(std::string(value.raw()));
    case Value::Kind::time:
      return Data::of(
          Type::timestamp,
          std::chrono::floor<milliseconds>(value.as_time()->time_since_epoch()).count());
    case Value::Kind::list:
      out.type = Type::list;
      for (const Value& item : *value.as_list()) out.items.push_back(from_value(item));
      break;
    case Value::Kind::object:
      out.type = Type::map;
      for (const auto& [key, item] : *value.as_object())
        out.add(Data::string(key), from_value(item));
      break;
  }
  return out;
}

}  // namespace drom::amqp
