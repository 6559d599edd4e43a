// Parses a whole string as a number: no blanks, '+' or trailing characters. Pure; any thread.
#pragma once

#include <charconv>
#include <string_view>
#include <system_error>

namespace drom {

// False if `text` is not a number or is out of range for T.
template <class T>
bool to_number(std::string_view text, T& out, auto... base) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out, base...);
  return error == std::errc() && end == text.data() + text.size();
}

}  // namespace drom
