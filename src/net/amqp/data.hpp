// Typed values of AMQP 1.0 and their encoding (part 1 of the standard). Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/value.hpp"

namespace drom::amqp {

// Each number is the format code of the type's widest encoding.
enum class Type : uint8_t {
  described = 0x00,
  null = 0x40,
  uint8 = 0x50,
  int8 = 0x51,
  boolean = 0x56,
  uint16 = 0x60,
  int16 = 0x61,
  uint32 = 0x70,
  int32 = 0x71,
  float32 = 0x72,
  character = 0x73,
  decimal32 = 0x74,
  uint64 = 0x80,
  int64 = 0x81,
  float64 = 0x82,
  timestamp = 0x83,  // milliseconds since 1970
  decimal64 = 0x84,
  decimal128 = 0x94,
  uuid = 0x98,
  binary = 0xb0,
  string = 0xb1,
  symbol = 0xb3,
  list = 0xd0,
  map = 0xd1,
  array = 0xf0,
};

struct Data {
  Type type = Type::null;
  int64_t number = 0;  // types of up to 8 bytes; the bits of a uint64, a float or a decimal
  std::string bytes;   // binary, string, symbol; the 16 bytes of a uuid or a decimal128
  // A list; an array, all of one type; a map, keys and values in turn; a descriptor and its value.
  std::vector<Data> items;

  static Data of(Type type, int64_t number) { return {type, number, {}, {}}; }
  static Data boolean(bool value) { return of(Type::boolean, value ? 1 : 0); }
  static Data string(std::string text) { return {Type::string, 0, std::move(text), {}}; }
  static Data symbol(std::string text) { return {Type::symbol, 0, std::move(text), {}}; }
  static Data binary(std::string raw) { return {Type::binary, 0, std::move(raw), {}}; }
  static Data uuid(std::string raw) { return {Type::uuid, 0, std::move(raw), {}}; }
  static Data list(std::vector<Data> all) { return {Type::list, 0, {}, std::move(all)}; }
  static Data array(std::vector<Data> all) { return {Type::array, 0, {}, std::move(all)}; }
  static Data described(Data descriptor, Data value);
  static Data described(int64_t code, Data value);

  bool is_null() const { return type == Type::null; }
  bool is_text() const { return type == Type::string || type == Type::symbol; }
  // The value of an integer of any width or of a timestamp.
  std::optional<int64_t> integer() const;
  // The value of a map under a string or a symbol. Null if there is none, or this is no map.
  const Data* find(std::string_view key) const;
  // Appends an entry with a new key to a map. A null value becomes a map.
  Data& add(Data key, Data value);

  friend bool operator==(const Data&, const Data&) = default;
};

void encode(const Data& data, std::string& out);
// Takes one value from the front of `bytes`. Nesting and the number of items are limited.
// Errors: data.
Result<Data> decode(std::string_view& bytes);
// For several values that share one limit.
inline constexpr size_t kItemsMax = 1'000'000;
Result<Data> decode(std::string_view& bytes, size_t& items_left);

// .NET's DateTimeOffset counts ticks of 100 ns from the year 1.
inline constexpr std::string_view kDateTimeOffset = "com.microsoft:datetime-offset";
inline constexpr int64_t kYearOneUs = -62'135'596'800'000'000;  // since 1970
inline constexpr int64_t kYear9999EndUs = 253'402'300'799'999'999;

// A uuid becomes its text, a DateTimeOffset a time, and map keys become text. Other described values
// lose their descriptor. IEEE decimals stay bytes.
Value to_value(const Data& data);
// Integers become int64. A Decimal becomes a double if that keeps its value, else a string.
Data from_value(const Value& value);

}  // namespace drom::amqp
