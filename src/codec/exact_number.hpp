// A number as digits and a power of ten, for comparing and scaling without rounding. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace drom::codec {

struct ExactNumber {
  bool negative = false;
  std::string digits;  // without zeros at either end; empty for zero
  int64_t exponent = 0;

  static std::optional<ExactNumber> parse(std::string_view text);
  int compare(const ExactNumber& other) const;  // negative, zero or positive
  // `divisor` has 1 to 18 digits.
  bool is_multiple_of(const ExactNumber& divisor) const;
};

}  // namespace drom::codec
