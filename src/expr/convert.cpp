#include "expr/convert.hpp"

#include <cmath>

#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "expr/compare.hpp"
#include "model/body_text.hpp"

namespace drom::expr {
namespace {

struct NamedType {
  std::string_view name;
  TypeName type;
};

constexpr NamedType kNames[] = {
    {"String", TypeName::text},        {"Integer", TypeName::integer},
    {"int", TypeName::integer},        {"Long", TypeName::integer},
    {"long", TypeName::integer},       {"Short", TypeName::integer},
    {"short", TypeName::integer},      {"Byte", TypeName::integer},
    {"byte", TypeName::integer},       {"BigInteger", TypeName::number},
    {"Double", TypeName::real},        {"double", TypeName::real},
    {"Float", TypeName::real},         {"float", TypeName::real},
    {"BigDecimal", TypeName::decimal}, {"Number", TypeName::number},
    {"Boolean", TypeName::boolean},    {"boolean", TypeName::boolean},
    {"byte[]", TypeName::bytes},       {"Map", TypeName::map},
    {"List", TypeName::list},          {"Collection", TypeName::list},
    {"Iterable", TypeName::list},      {"Date", TypeName::time},
    {"Object", TypeName::any},
};

Error cannot(const Value& value, std::string_view type) {
  return Error(ErrorKind::data, "a " + std::string(to_string(value.kind())) +
                                    " cannot be converted to " + std::string(type));
}

// Keeps the digits as written, so that no precision is lost.
Result<Value> as_number(const Value& value) {
  if (value.is_number()) return value;
  if (const auto whole = value.to_int()) return Value(*whole);
  if (!value.letters().empty() && value.to_double())
    return Value(Decimal{std::string(value.letters())});
  return cannot(value, "a number");
}

Result<Value> to_tree(const Value& value, Value::Kind kind, std::string_view name) {
  if (value.kind() == kind) return value;
  if (!value.is_text() && !value.is_bytes()) return cannot(value, name);
  Result<Value> parsed = read_json(value.letters());
  if (!parsed) return parsed;
  if (parsed->kind() != kind) return cannot(*parsed, name);
  return parsed;
}

Result<Value> to_time(const Value& value) {
  if (value.as_time()) return value;
  if (const auto ms = value.to_int()) {
    if (*ms > INT64_MAX / 1000 || *ms < INT64_MIN / 1000) return cannot(value, "a time");
    return Value(WallTime(microseconds(*ms * 1000)));
  }
  Result<WallTime> parsed = parse_iso8601(value.letters());
  if (!parsed) return std::move(parsed.error());
  return Value(*parsed);
}

}  // namespace

std::optional<TypeName> type_named(std::string_view name) {
  for (const std::string_view package : {"java.lang.", "java.util.", "java.math."})
    if (name.starts_with(package)) name.remove_prefix(package.size());
  for (const NamedType& known : kNames)
    if (known.name == name) return known.type;
  return std::nullopt;
}

std::vector<std::string_view> type_names() {
  std::vector<std::string_view> out;
  for (const NamedType& known : kNames) out.push_back(known.name);
  return out;
}

bool is_instance(const Value& value, TypeName type) {
  switch (type) {
    case TypeName::text: return value.is_text();
    case TypeName::integer: return value.is_int();
    case TypeName::real: return value.as_real() != nullptr;
    case TypeName::decimal: return value.as_decimal() != nullptr;
    case TypeName::number: return value.is_number();
    case TypeName::boolean: return value.is_bool();
    case TypeName::bytes: return value.is_bytes();
    case TypeName::map: return value.is_object();
    case TypeName::list: return value.is_list();
    case TypeName::time: return value.as_time() != nullptr;
    case TypeName::any: return !value.is_null();
  }
  return false;
}

std::optional<int64_t> to_whole(const Value& value) {
  if (const auto whole = value.to_int()) return whole;
  if (!value.is_number()) return std::nullopt;
  // A double would round the digits before the point too.
  if (const Decimal* const decimal = value.as_decimal()) {
    const std::string_view digits = decimal->digits;
    if (is_numeric(digits) && digits.find_first_of("eE") == std::string_view::npos)
      return Value(digits.substr(0, digits.find('.'))).to_int();
    const double near = value.to_double().value_or(0);
    if (std::abs(near) >= 0x1p53 && Value(Value(near).to_int().value_or(0)) != value)
      return std::nullopt;
  }
  return Value(std::trunc(value.to_double().value_or(NAN))).to_int();
}

std::optional<bool> to_truth(const Value& value) {
  if (const int64_t* number = value.as_int()) return *number != 0;
  return value.to_bool();
}

Result<Value> convert(const Value& value, TypeName type) {
  if (value.is_null()) return value;
  switch (type) {
    case TypeName::text:
      if (value.is_text()) return value;
      if (std::string buffer; needs_decoding(value)) {
        const Result<std::string_view> text = text_to_parse(value, buffer);
        if (text) return Value(*text);
        Error out = cannot(value, "a text: " + text.error().what);
        out.hint = text.error().hint;
        return out;
      }
      return Value(value.to_text());
    case TypeName::integer:
      if (const WallTime* time = value.as_time())
        return Value(int64_t{time->time_since_epoch().count() / 1000});
      if (const auto whole = to_whole(value)) return Value(*whole);
      return cannot(value, "an integer");
    case TypeName::real:
      if (const auto real = value.to_double()) return Value(*real);
      return cannot(value, "a floating number");
    case TypeName::decimal:
    case TypeName::number: return as_number(value);
    case TypeName::boolean:
      if (const auto boolean = to_truth(value)) return Value(*boolean);
      return cannot(value, "a boolean");
    case TypeName::bytes: return value.is_bytes() ? value : Value(Bytes(value.to_text()));
    case TypeName::map: return to_tree(value, Value::Kind::object, "a map");
    case TypeName::list: return to_tree(value, Value::Kind::list, "a list");
    case TypeName::time: return to_time(value);
    case TypeName::any: return value;
  }
  return value;
}

}  // namespace drom::expr
