// Avro schemas, and values in Avro's binary encoding (specification 1.11). A schema is immutable;
// any thread. Errors are of kind data and name the path of the value.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "drom/base/value.hpp"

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
enum class Logical : uint8_t { none, decimal, date, millis, micros };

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
  std::vector<std::string> aliases;
  std::string fallback;  // of an enumeration: replaces the symbols that it lacks
};

struct Schema {
  std::vector<std::unique_ptr<Type>> types;  // the first is the root
  std::string json;
};

// `before` has documents whose named types `document` can use.
Result<Schema> parse_schema(const Value& document, const Object& before = {});

// One datum, without a header. With `reader` it is converted as "Schema Resolution" specifies.
Result<Value> read_datum(const Schema& schema, std::string_view bytes, size_t bytes_max,
                         const Schema* reader = nullptr);
Result<Value> write_datum(const Schema& schema, const Value& value, size_t bytes_max);

// An object container file: its schema and a list of data.
inline constexpr std::string_view kMagic = "Obj\x01";
inline constexpr size_t kMarkerSize = 16;
Result<Value> read_container(std::string_view bytes, size_t bytes_max);
Result<Value> write_container(const Schema& schema, const List& values, std::string_view marker,
                              size_t bytes_max);

// The encoding of a field's default, which must exist.
Result<Value> write_default(const Field& field);
// `reader`, or its branch, that takes data of `writer`, which is no union; null if none does.
const Type* match(const Type& writer, const Type& reader);

// Negates a big-endian two's complement number.
void negate(std::string& number);

}  // namespace drom::avro
