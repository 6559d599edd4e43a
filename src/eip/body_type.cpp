#include "eip/body_type.hpp"

#include <cmath>
#include <limits>

#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "drom/config/location.hpp"
#include "expr/convert.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace {

struct TypeName {
  std::string_view name;
  BodyType type;
};
// Simple names; packages of Java are cut off before the lookup.
constexpr TypeName kTypeNames[] = {
    {"Object", BodyType::any},
    {"String", BodyType::text},
    {"CharSequence", BodyType::text},
    {"byte[]", BodyType::bytes},
    {"[B", BodyType::bytes},
    {"InputStream", BodyType::bytes},
    {"StreamCache", BodyType::bytes},
    {"ByteBuffer", BodyType::bytes},
    {"int", BodyType::int32},
    {"Integer", BodyType::int32},
    {"long", BodyType::int64},
    {"Long", BodyType::int64},
    {"double", BodyType::real},
    {"Double", BodyType::real},
    {"float", BodyType::real},
    {"Float", BodyType::real},
    {"BigDecimal", BodyType::decimal},
    {"BigInteger", BodyType::decimal},
    {"boolean", BodyType::boolean},
    {"Boolean", BodyType::boolean},
    {"Map", BodyType::object},
    {"HashMap", BodyType::object},
    {"LinkedHashMap", BodyType::object},
    {"JsonObject", BodyType::object},
    {"List", BodyType::list},
    {"ArrayList", BodyType::list},
    {"Collection", BodyType::list},
    {"JsonArray", BodyType::list},
};

std::string_view simple_name(std::string_view name) {
  const size_t dot = name.rfind('.');
  return dot == std::string_view::npos ? name : name.substr(dot + 1);
}

Error misfit(const Value& value, std::string_view wanted) {
  return Error(ErrorKind::data, "a body of type " + std::string(to_string(value.kind())) +
                                    " cannot become " + std::string(wanted));
}

Result<Value> to_integer(const Value& value, int64_t low, int64_t high, std::string_view name) {
  const std::optional<int64_t> out = expr::to_whole(value);
  if (!out || *out < low || *out > high) return misfit(value, name);
  return Value(*out);
}

Result<Value> to_decimal(const Value& value) {
  if (value.is_int() || value.as_decimal()) return value;
  const std::optional<double> number = value.to_double();
  if (!number || !std::isfinite(*number)) return misfit(value, "a decimal number");
  if (const std::optional<int64_t> whole = value.to_int()) return Value(*whole);
  return Value(Decimal{value.to_text()});
}

// JSON text is read; everything else must have the kind already.
Result<Value> to_tree(const Value& value, Value::Kind kind, std::string_view name) {
  if (value.kind() == kind) return value;
  if (!value.is_text() && !value.is_bytes()) return misfit(value, name);
  Result<Value> parsed = read_json(value.letters());
  if (!parsed) return parsed;
  if (parsed->kind() != kind) return misfit(*parsed, name);
  return parsed;
}

Result<Value> to_text(const Value& value) {
  if (value.is_text()) return value;
  if (!needs_decoding(value)) return Value(value.to_text());
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(value, buffer);
  if (text && !text->empty()) return Value(*text);
  Error out = misfit(value, "a text: " + (text ? "it is no UTF-8" : text.error().what));
  if (!text) out.hint = text.error().hint;
  return out;
}

}  // namespace

std::optional<BodyType> body_type(std::string_view name) {
  const std::string_view simple = simple_name(name);
  for (const TypeName& entry : kTypeNames)
    if (entry.name == simple) return entry.type;
  return std::nullopt;
}

std::string suggest_body_type(std::string_view name) {
  std::vector<std::string> known;
  for (const TypeName& entry : kTypeNames) known.emplace_back(entry.name);
  return did_you_mean(simple_name(name), known);
}

Result<Value> convert(const Value& value, BodyType type) {
  switch (type) {
    case BodyType::any: return value;
    case BodyType::text: return to_text(value);
    case BodyType::bytes: return value.is_bytes() ? value : Value(Bytes(value.to_text()));
    case BodyType::int32:
      return to_integer(value, std::numeric_limits<int32_t>::min(),
                        std::numeric_limits<int32_t>::max(), "a 32-bit integer");
    case BodyType::int64:
      return to_integer(value, std::numeric_limits<int64_t>::min(),
                        std::numeric_limits<int64_t>::max(), "a 64-bit integer");
    case BodyType::real: {
      const std::optional<double> out = value.to_double();
      if (!out) return misfit(value, "a floating point number");
      return Value(*out);
    }
    case BodyType::decimal: return to_decimal(value);
    case BodyType::boolean: {
      const std::optional<bool> out = expr::to_truth(value);
      if (!out) return misfit(value, "a boolean");
      return Value(*out);
    }
    case BodyType::object: return to_tree(value, Value::Kind::object, "a map");
    case BodyType::list: return to_tree(value, Value::Kind::list, "a list");
  }
  return misfit(value, "that type");
}

}  // namespace drom
