// Pure; any thread.
#pragma once

#include <array>
#include <charconv>

namespace drom {

// The double with the float's shortest digits: 0.1, not 0.10000000149.
inline double widened(float number) {
  std::array<char, 32> text{};
  double out = number;
  std::from_chars(text.data(), std::to_chars(text.data(), text.data() + text.size(), number).ptr,
                  out);
  return static_cast<float>(out) == number ? out : number;  // rounding twice can miss it
}

}  // namespace drom
