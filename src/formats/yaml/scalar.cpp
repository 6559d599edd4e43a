#include <algorithm>
#include <charconv>
#include <limits>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "codec/exact_number.hpp"
#include "formats/yaml/document.hpp"

namespace drom::yaml {
namespace {

std::optional<Value> in_base(const std::string& text, int base) {
  int64_t out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out, base);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return out;
}

// 1:30 is 90.
std::optional<Value> in_base_60(std::string_view text, int sign) {
  int64_t out = 0;
  for (size_t at = 0; at <= text.size();) {
    const std::string_view part = text.substr(at, text.find(':', at) - at);
    uint32_t number = 0;
    if (!to_number(part, number) || out > INT64_MAX / 61 ||
        (at > 0 && (number > 59 || part.size() > 2)))
      return std::nullopt;
    out = out * 60 + number;
    at += part.size() + 1;
  }
  return sign * out;
}

// Keeps the digits, in JSON's spelling.
std::optional<Value> decimal(const std::string& sign, std::string digits) {
  if (!codec::ExactNumber::parse(digits)) return std::nullopt;
  digits.erase(0, digits.find_first_not_of('0'));
  if (digits.find_first_of(".eE") == 0) digits.insert(0, "0");
  const size_t end = std::min(digits.find_first_of("eE"), digits.size());
  if (digits[end - 1] == '.') digits.insert(end, "0");
  return Decimal{sign + digits};
}

std::optional<Value> number(std::string_view text) {
  const std::string sign = text.starts_with('-') ? "-" : "";
  const int factor = sign.empty() ? 1 : -1;
  if (!sign.empty() || text.starts_with('+')) text.remove_prefix(1);
  if (text.substr(0, 1).find_first_of(".0123456789") == kNone) return std::nullopt;
  if (is_among(text, {".inf", ".Inf", ".INF"}))
    return factor * std::numeric_limits<double>::infinity();
  std::string digits(text);
  std::erase(digits, '_');
  if ((text.starts_with("0x") || text.starts_with("0b")) && text.find('-') == kNone)
    return in_base(sign + digits.substr(2), text[1] == 'x' ? 16 : 2);
  if (text.find_first_of(".eE") != kNone) return decimal(sign, digits);
  if (text.starts_with('0')) return in_base(sign + digits, 8);
  if (text.find(':') != kNone) return in_base_60(digits, factor);
  const std::optional<Value> small = in_base(sign + digits, 10);
  return small ? small : decimal(sign, digits);
}

}  // namespace

std::optional<Value> typed_scalar(std::string_view text) {
  if (is_among(text, {"", "~", "null", "Null", "NULL"})) return Value();
  if (is_among(text, {"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON"})) return true;
  if (is_among(text, {"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF"}))
    return false;
  if (is_among(text, {".nan", ".NaN", ".NAN"})) return std::numeric_limits<double>::quiet_NaN();
  return number(text);
}

}  // namespace drom::yaml
