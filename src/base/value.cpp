#include "drom/base/value.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>

#include "base/pdf.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"

namespace drom {
namespace {

std::optional<int64_t> int_from_text(std::string_view text) {
  text = trim(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  int64_t out = 0;
  if (!to_number(text, out)) return std::nullopt;
  return out;
}

std::optional<double> double_from_text(std::string_view text) {
  text = trim(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  double out = 0;
  if (!to_number(text, out) || !std::isfinite(out)) return std::nullopt;
  return out;
}

// "1.00" is whole, "1.5" and "1e400" are not.
std::optional<int64_t> int_from_decimal(std::string_view digits) {
  if (const auto whole = int_from_text(digits)) return whole;
  const size_t dot = digits.find('.');
  if (dot != std::string_view::npos &&
      digits.find_first_not_of('0', dot + 1) == std::string_view::npos)
    return int_from_text(digits.substr(0, dot));
  return std::nullopt;
}

std::optional<int64_t> int_from_double(double v) {
  // 2^63 is not an int64; -2^63 is.
  if (std::trunc(v) != v || v < -0x1p63 || v >= 0x1p63) return std::nullopt;
  return static_cast<int64_t>(v);
}

// Sign, digits without leading and trailing zeros, exponent of the first digit: equal numbers have
// equal forms, without a big number library.
struct Canonical {
  bool negative = false;
  std::string digits;  // empty for zero
  int64_t exponent = 0;
  friend bool operator==(const Canonical&, const Canonical&) = default;
};

Canonical canonical(std::string_view text) {
  Canonical out;
  if (text.starts_with('-')) {
    out.negative = true;
    text.remove_prefix(1);
  } else if (text.starts_with('+')) {
    text.remove_prefix(1);
  }
  int64_t exponent = 0;
  if (const size_t e = text.find_first_of("eE"); e != std::string_view::npos) {
    std::string_view digits = text.substr(e + 1);
    if (digits.starts_with('+')) digits.remove_prefix(1);
    std::from_chars(digits.data(), digits.data() + digits.size(), exponent);
    text = text.substr(0, e);
  }
  int64_t point = 0;
  bool seen_point = false;
  for (const char c : text) {
    if (c == '.') {
      seen_point = true;
      continue;
    }
    if (out.digits.empty() && c == '0') {
      if (seen_point) --point;
      continue;
    }
    out.digits += c;
    if (!seen_point) ++point;
  }
  while (!out.digits.empty() && out.digits.back() == '0') out.digits.pop_back();
  if (out.digits.empty()) return {};
  out.exponent = exponent + point;
  return out;
}

bool equal_numbers(const Value& a, const Value& b) {
  if (const auto *x = a.as_int(), *y = b.as_int(); x && y) return *x == *y;
  if (a.as_decimal() || b.as_decimal()) return canonical(a.to_text()) == canonical(b.to_text());
  if (const auto *x = a.as_real(), *y = b.as_real(); x && y) return *x == *y;
  const double real = a.as_real() ? *a.as_real() : *b.as_real();
  const int64_t whole = a.as_int() ? *a.as_int() : *b.as_int();
  const auto exact = int_from_double(real);
  return exact && *exact == whole;
}

}  // namespace

std::string_view Value::letters() const {
  if (const auto* t = as_text()) return *t;
  if (const auto* b = as_bytes())
    return b->encoded() ? b->encoded()->letters : without_byte_order_mark(b->view());
  return {};
}

bool Value::is_readable() const {
  if (is_text()) return true;
  const Bytes* const bytes = as_bytes();
  if (!bytes || !bytes->is_received() || !bytes->label().value_or("").empty()) return false;
  const std::string_view text = letters();
  return !is_pdf(text) && is_plain_text(text);
}

std::string Value::to_text() const {
  switch (kind()) {
    case Kind::null: return {};
    case Kind::boolean: return *as_bool() ? "true" : "false";
    case Kind::integer: return std::to_string(*as_int());
    case Kind::real: {
      char buffer[32];
      const auto [end, error] = std::to_chars(buffer, buffer + sizeof buffer, *as_real());
      std::string out(buffer, end);
      // A real stays recognisable as one: 2 is written 2.0.
      if (out.find_first_not_of("-0123456789") == std::string::npos) out += ".0";
      return out;
    }
    case Kind::decimal: return as_decimal()->digits;
    case Kind::text: return *as_text();
    case Kind::bytes: return std::string(letters());
    case Kind::time: return to_iso8601(*as_time());
    case Kind::list:
    case Kind::object: return to_json(*this);
  }
  return {};
}

std::optional<int64_t> Value::to_int() const {
  switch (kind()) {
    case Kind::integer: return *as_int();
    case Kind::real: return int_from_double(*as_real());
    case Kind::decimal: return int_from_decimal(as_decimal()->digits);
    case Kind::text:
    case Kind::bytes: return int_from_text(letters());
    default: return std::nullopt;
  }
}

std::optional<double> Value::to_double() const {
  switch (kind()) {
    case Kind::integer: return static_cast<double>(*as_int());
    case Kind::real: return *as_real();
    case Kind::decimal: return double_from_text(as_decimal()->digits);
    case Kind::text:
    case Kind::bytes: return double_from_text(letters());
    default: return std::nullopt;
  }
}

std::optional<bool> Value::to_bool() const {
  if (const bool* b = as_bool()) return *b;
  const std::string_view text = trim(letters());
  if (iequals(text, "true")) return true;
  if (iequals(text, "false")) return false;
  return std::nullopt;
}

bool operator==(const Value& a, const Value& b) {
  if (a.is_number() && b.is_number()) return equal_numbers(a, b);
  if (a.kind() != b.kind()) return false;
  if (const List* x = a.as_list()) return x == b.as_list() || *x == *b.as_list();
  if (const Object* x = a.as_object()) return x == b.as_object() || *x == *b.as_object();
  if (const bool* x = a.as_bool()) return *x == *b.as_bool();
  if (const WallTime* x = a.as_time()) return *x == *b.as_time();
  const std::string_view x = a.raw();
  const std::string_view y = b.raw();
  return x.size() == y.size() && (x.data() == y.data() || x == y);
}

size_t hash_of(const Value& value) {
  const std::hash<std::string_view> hash;
  constexpr size_t kMixer = 0x9E3779B97F4A7C15;
  size_t out = 0;
  if (const List* const list = value.as_list()) {
    for (const Value& item : *list) out = (std::rotl(out, 5) ^ hash_of(item)) * kMixer + 1;
  } else if (const Object* const object = value.as_object()) {
    // Neither the order nor, in some objects, the case of the names counts.
    for (const auto& [name, item] : *object)
      out += std::rotl((hash(ascii_lower(name)) ^ hash_of(item)) * kMixer, 31);
  } else if (value.is_number()) {
    const std::optional<int64_t> whole = value.to_int();
    const Canonical number = canonical(whole ? std::to_string(*whole) : value.to_text());
    out = hash(number.digits) + static_cast<size_t>(number.exponent);
  } else {
    out = value.is_text() || value.is_bytes() ? hash(value.raw()) : hash(value.to_text());
  }
  return out;
}

std::string_view to_string(Value::Kind kind) {
  switch (kind) {
    case Value::Kind::null: return "null";
    case Value::Kind::boolean: return "boolean";
    case Value::Kind::integer: return "integer";
    case Value::Kind::real: return "real";
    case Value::Kind::decimal: return "decimal";
    case Value::Kind::text: return "text";
    case Value::Kind::bytes: return "bytes";
    case Value::Kind::time: return "time";
    case Value::Kind::list: return "list";
    case Value::Kind::object: return "object";
  }
  return "null";
}

}  // namespace drom
