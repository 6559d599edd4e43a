// A shared library whose function takes arguments in every kind of place.
#include <cstdarg>

// The digits of `count` pairs of an int and a double, as one number.
extern "C" unsigned long join_digits(int count, ...) {
  va_list digits;
  va_start(digits, count);
  unsigned long out = 0;
  while (count-- > 0) {
    out = out * 10 + va_arg(digits, int);
    out = out * 10 + static_cast<unsigned long>(va_arg(digits, double));
  }
  va_end(digits);
  return out;
}
