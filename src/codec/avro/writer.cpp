#include <algorithm>
#include <bit>

#include "base/charset.hpp"
#include "codec/avro/schema.hpp"
#include "codec/exact_number.hpp"
#include "codec/walk.hpp"
#include "config/option_value.hpp"

namespace drom::avro {
namespace {

using codec::Walk;

enum class Fit : uint8_t { exact, near, converted, none };

// Decides the order in which the branches of a union are tried.
Fit fit(const Type& type, const Value& value) {
  const Kind kind = type.kind;
  const bool takes_map = kind == Kind::record || kind == Kind::map;
  if (value.is_null() != (kind == Kind::null) || value.is_list() != (kind == Kind::array) ||
      value.is_object() != takes_map)
    return Fit::none;
  const auto exact_if = [](bool same) { return same ? Fit::exact : Fit::converted; };
  if (type.logical == Logical::decimal) return exact_if(value.is_number());
  switch (kind) {
    case Kind::boolean: return exact_if(value.is_bool());
    case Kind::int32:
    case Kind::int64: return exact_if(value.is_int() || value.as_time());
    case Kind::float32: return value.is_number() ? Fit::near : Fit::converted;
    case Kind::float64: return value.is_int() ? Fit::near : exact_if(value.is_number());
    case Kind::bytes:
    case Kind::fixed: return exact_if(value.is_bytes());
    case Kind::string:
    case Kind::enumeration: return exact_if(value.is_text());
    default: return Fit::exact;
  }
}

// The shortest big-endian two's complement.
std::string to_binary(const std::string& digits, bool negative) {
  std::string out(digits.size() / 2 + 1, '\0');
  for (const char digit : digits) {
    unsigned carry = digit - '0';
    for (size_t i = out.size(); i-- > 0; carry >>= 8) {
      carry += static_cast<uint8_t>(out[i]) * 10U;
      out[i] = static_cast<char>(carry);
    }
  }
  if (negative) negate(out);
  while (out.size() > 1 && out[0] == ((out[1] & 0x80) ? '\xFF' : '\0')) out.erase(0, 1);
  return out;
}

class Writer {
 public:
  explicit Writer(size_t bytes_max) : walk_("cannot write Avro", bytes_max) {}

  void datum(const Type& type, const Value& value) {
    if (type.kind != Kind::choice && fit(type, value) == Fit::none)
      walk_.expected(type.name, value);
    if (!walk_.ok()) return;
    switch (type.kind) {
      case Kind::null: return;
      case Kind::boolean: return little_endian(walk_.boolean(value) ? 1 : 0, 1);
      case Kind::int32: return number(walk_.integer(ticks(type, value), INT32_MIN, INT32_MAX));
      case Kind::int64: return number(walk_.integer(ticks(type, value), INT64_MIN, INT64_MAX));
      case Kind::float32: return little_endian(std::bit_cast<uint32_t>(walk_.single(value)), 4);
      case Kind::float64: return little_endian(std::bit_cast<uint64_t>(walk_.real(value)), 8);
      case Kind::bytes: return sized(binary(type, value));
      case Kind::fixed: return fixed(type, binary(type, value));
      case Kind::string: return sized(walk_.text(value));
      case Kind::record: return record(type, *value.as_object());
      case Kind::enumeration: return number(index_of(type, walk_.text(value), "symbol"));
      case Kind::choice: return choice(type, value);
      case Kind::array:
        if (!value.as_list()->empty()) number(std::ssize(*value.as_list()));
        items(*type.parts[0], *value.as_list());
        return number(0);
      case Kind::map: return map(*type.parts[0], *value.as_object());
    }
  }

  void container(const Schema& schema, const List& values, std::string_view marker) {
    items(*schema.types[0], values);
    const std::string block = std::exchange(out_, kMagic);
    number(1);
    sized("avro.schema");
    sized(schema.json);
    number(0);
    out_ += marker;
    if (values.empty()) return;
    number(std::ssize(values));
    sized(block);
    out_ += marker;
  }

  void fallback(const Field& field) {
    in_default_ = true;
    datum(*field.type, field.fallback.value_or(Value()));
  }

  Result<Value> result() { return walk_.result(Bytes(std::move(out_))); }

 private:
  void number(int64_t value) {
    uint64_t bits = (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
    for (; bits >= 0x80; bits >>= 7) out_ += static_cast<char>(bits | 0x80);
    out_ += static_cast<char>(bits);
  }
  void little_endian(uint64_t bits, int size) {
    for (; size > 0; --size, bits >>= 8) out_ += static_cast<char>(bits);
  }
  void sized(std::string_view bytes) {
    number(std::ssize(bytes));
    out_ += bytes;
  }
  void fixed(const Type& type, std::string_view bytes) {
    if (bytes.size() != type.size)
      walk_.fail("expected " + std::to_string(type.size) + " bytes, found " +
                 std::to_string(bytes.size()));
    out_ += bytes;
  }

  // A time as the number that its logical type counts.
  Value ticks(const Type& type, const Value& value) {
    if (type.logical == Logical::none || value.is_number()) return value;
    const std::string text = value.to_text();
    const Result<WallTime> time =
        value.as_time() ? *value.as_time()
                        : parse_iso8601(text.size() == 10 ? text + "T00:00:00Z" : text);
    if (!time) {
      walk_.expected("a number or a time in ISO 8601", value);
      return {};
    }
    const microseconds since = time->time_since_epoch();
    if (type.logical == Logical::date) return std::chrono::floor<std::chrono::days>(since).count();
    return type.logical == Logical::millis ? std::chrono::floor<milliseconds>(since).count()
                                           : since.count();
  }

  std::string binary(const Type& type, const Value& value) {
    if (in_default_ && value.is_text()) {  // a schema writes each byte as one character
      if (Result<std::string> bytes = encode_text(value.raw(), "ISO-8859-1"))
        return std::move(*bytes);
    }
    if (type.logical != Logical::decimal) return walk_.binary(value);
    const auto exact = codec::ExactNumber::parse(value.to_text());
    const int64_t zeros = exact ? exact->exponent + type.scale : -1;
    if (zeros < 0 || std::ssize(exact->digits) + zeros > type.precision) {
      walk_.fail("expected a number with at most " + std::to_string(type.precision - type.scale) +
                 " digits before the point and " + std::to_string(type.scale) + " after it");
      return {};
    }
    std::string out = to_binary(exact->digits + std::string(zeros, '0'), exact->negative);
    if (out.size() < type.size)
      out.insert(0, type.size - out.size(), exact->negative ? '\xFF' : '\0');
    return out;
  }

  int64_t index_of(const Type& type, const std::string& name, const char* noun) {
    const auto found = std::ranges::find(type.fields, name, &Field::name);
    if (found == type.fields.end())
      walk_.fail(type.name + " has no " + noun + " " + in_quotes(name));
    return found - type.fields.begin();
  }

  void record(const Type& type, const Object& object) {
    size_t used = 0;
    for (const Field& field : type.fields) {
      const Walk::Level level(walk_, field.name);
      const Value* const value = object.find(field.name);
      const bool outer = std::exchange(in_default_, in_default_ || !value);
      datum(*field.type, value ? *value : field.fallback.value_or(Value()));
      in_default_ = outer;
      if (value) ++used;
    }
    if (used == object.size()) return;
    for (const auto& entry : object)
      if (walk_.ok()) index_of(type, entry.first, "field");
  }

  void items(const Type& type, const List& list) {
    for (size_t i = 0; i < list.size() && walk_.ok(); ++i) {
      const Walk::Level level(walk_, i);
      datum(type, list[i]);
    }
  }

  void map(const Type& type, const Object& object) {
    if (!object.empty()) number(std::ssize(object));
    for (const auto& [key, value] : object) {
      const Walk::Level level(walk_, key);
      sized(walk_.text(key));
      datum(type, value);
    }
    number(0);
  }

  void choice(const Type& type, const Value& value) {
    const size_t start = out_.size();
    for (const Fit wanted : {Fit::exact, Fit::near, Fit::converted}) {
      for (int64_t i = 0; i < std::ssize(type.parts); ++i) {
        if (fit(*type.parts[i], value) != wanted || !walk_.retry()) continue;
        out_.resize(start);
        number(i);
        datum(*type.parts[i], value);
        if (walk_.ok()) return;
      }
    }
    walk_.expected(type.name, value);
  }

  Walk walk_;
  std::string out_;
  bool in_default_ = false;
};

}  // namespace

Result<Value> write_datum(const Schema& schema, const Value& value, size_t bytes_max) {
  Writer writer(bytes_max);
  writer.datum(*schema.types[0], value);
  return writer.result();
}

Result<Value> write_default(const Field& field) {
  Writer writer(size_t{16} << 20);
  writer.fallback(field);
  return writer.result();
}

Result<Value> write_container(const Schema& schema, const List& values, std::string_view marker,
                              size_t bytes_max) {
  Writer writer(bytes_max);
  writer.container(schema, values, marker);
  return writer.result();
}

}  // namespace drom::avro
