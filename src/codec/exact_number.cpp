#include "codec/exact_number.hpp"

#include <algorithm>

#include "base/to_number.hpp"

namespace drom::codec {

std::optional<ExactNumber> ExactNumber::parse(std::string_view text) {
  ExactNumber out;
  out.negative = text.starts_with('-');
  if (out.negative || text.starts_with('+')) text.remove_prefix(1);
  if (const size_t e = text.find_first_of("eE"); e != std::string_view::npos) {
    const std::string_view power = text.substr(e + 1);
    int32_t exponent = 0;
    if (!to_number(power.substr(power.starts_with('+') ? 1 : 0), exponent)) return std::nullopt;
    out.exponent = exponent;
    text = text.substr(0, e);
  }
  std::string& all = out.digits = text;
  if (const size_t point = all.find('.'); point != std::string::npos)
    out.exponent -= static_cast<int64_t>(all.erase(point, 1).size() - point);
  if (all.empty() || all.find_first_not_of("0123456789") != std::string::npos) return std::nullopt;
  for (; all.ends_with('0'); all.pop_back()) ++out.exponent;
  all.erase(0, all.find_first_not_of('0'));
  return all.empty() ? ExactNumber() : out;
}

int ExactNumber::compare(const ExactNumber& other) const {
  const auto sign = [](const ExactNumber& n) { return n.negative ? -1 : n.digits.empty() ? 0 : 1; };
  if (sign(*this) != sign(other)) return sign(*this) - sign(other);
  const int64_t longer = std::ssize(digits) + exponent - std::ssize(other.digits) - other.exponent;
  return sign(*this) * (longer < 0 ? -1 : longer > 0 ? 1 : digits.compare(other.digits));
}

bool ExactNumber::is_multiple_of(const ExactNumber& divisor) const {
  if (digits.empty()) return true;
  uint64_t modulus = 1;
  if (exponent < divisor.exponent || !to_number(divisor.digits, modulus)) return false;
  uint64_t rest = 0;
  for (const char digit : digits) rest = (rest * 10 + (digit - '0')) % modulus;
  // The modulus has fewer than 64 factors 2 or 5, so further zeros change nothing.
  for (int64_t i = std::min<int64_t>(exponent - divisor.exponent, 64); i > 0; --i)
    rest = rest * 10 % modulus;
  return rest == 0;
}

}  // namespace drom::codec
