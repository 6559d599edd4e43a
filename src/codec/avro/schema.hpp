// Avro schemas, and values in Avro's binary encoding (specification 1.11). A schema is immutable;
// any thread. Errors are of kind data and name the path of the value.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "codec/type_name.hpp"
#include "drom/base/value.hpp"

namespace drom {
class GuessSite;
}

namespace drom::avro {

// The primitive types come first.
enum class Kind : uint8_t {
  null,
  boolean,
  int32,
  int64,
  float32,
  float64,
  bytes,
  string,
  record,
  enumeration,
  fixed,
  array,
  map,
  choice
};
// `local` is a timestamp without a zone, and `clock` a time of day.
enum class Logical : uint8_t { none, decimal, date, timestamp, local, clock };

struct Type;

struct Field {
  std::string name;
  const Type* type = nullptr;
  std::optional<Value> fallback = {};  // as the schema writes it
  std::vector<std::string> aliases = {};
};

struct Type {
  Kind kind = Kind::null;
  Logical logical = Logical::none;
  std::string name;                // the full name, or that of the kind
  std::vector<Field> fields;       // of a record; the symbols of an enumeration
  std::vector<const Type*> parts;  // the branches of a union; the items of an array or a map
  size_t size = 0;                 // of fixed
  int64_t precision = 0;
  int64_t scale = 0;
  int64_t unit_ns = 0;  // what the number of a date or a time counts
  size_t layout = 0;    // equal in the records of a schema that have the same field names
  std::vector<std::string> aliases;
  std::string fallback;  // of an enumeration: replaces the symbols that it lacks
  Value written;         // its JSON, which can have further attributes
};

// Local times and nanoseconds have no kind of value.
inline bool is_read_as_time(const Type& type) {
  return type.logical == Logical::date ||
         (type.logical == Logical::timestamp && type.unit_ns >= 1000);
}

struct Schema {
  std::vector<std::unique_ptr<Type>> types;  // the first is the root
  std::string json;
};

// `before` has documents whose named types `document` can use.
Result<Schema> parse_schema(const Value& document, const Object& before = {});

struct Reading {
  size_t bytes_max = 0;
  const Schema* reader = nullptr;  // data is converted to it as "Schema Resolution" specifies
  codec::Naming naming = codec::Naming::ambiguous;
};

// One datum, without a header.
Result<Value> read_datum(const Schema& schema, std::string_view bytes, const Reading& how);
Result<Value> write_datum(const Schema& schema, const Value& value, size_t bytes_max,
                          const GuessSite& site);

// An object container file: its schema and a list of data.
inline constexpr std::string_view kMagic = "Obj\x01";
inline constexpr size_t kMarkerSize = 16;
using Unpack = std::function<Result<std::string>(std::string_view method, std::string_view block,
                                                 size_t bytes_max)>;
Result<Value> read_container(std::string_view bytes, const Reading& how, const Unpack& unpack);
Result<Value> write_container(const Schema& schema, const List& values, std::string_view marker,
                              size_t bytes_max, const GuessSite& site);

// The encoding of a field's default, which must exist.
Result<Value> write_default(const Field& field);
// `reader`, or its branch, that takes data of `writer`, which is no union; null if none does.
const Type* match(const Type& writer, const Type& reader);

// Negates a big-endian two's complement number.
void negate(std::string& number);
// The shortest such number with these decimal digits.
std::string to_binary(const std::string& digits, bool negative);
// Such a number, divided by 10^scale. The time grows with the square of its size.
Value to_decimal(std::string number, size_t scale);

}  // namespace drom::avro
