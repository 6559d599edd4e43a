// Writes null and 0 into one of our own statements in place of their parameters. The server then
// drops the expressions around them once, where it would else set them up for each run. Pure.
#pragma once

#include <algorithm>
#include <charconv>
#include <string>

#include "drom/base/value.hpp"

namespace drom::sql {

// Removes these values. Returns a letter for each parameter: N, 0, or $ for one that stays.
inline std::string take_constants(List& params) {
  const auto letter = [](const Value& value) {
    return value.is_null() ? 'N' : value.is_int() && *value.as_int() == 0 ? '0' : '$';
  };
  std::string out(params.size(), '$');
  std::ranges::transform(params, out.begin(), letter);
  std::erase_if(params, [&](const Value& value) { return letter(value) != '$'; });
  return out;
}

// Each $ in `text` must begin a parameter.
inline std::string with_constants(std::string_view text, std::string_view constants) {
  std::string out;
  for (size_t at = 0; (at = text.find('$')) != std::string_view::npos;) {
    size_t number = 0;
    const char* const end = std::from_chars(&text[at] + 1, text.data() + text.size(), number).ptr;
    const char letter = constants.at(number - 1);
    out += text.substr(0, at);
    out += letter == 'N' ? "NULL"
           : letter == '0'
               ? "0"
               : "$" + std::to_string(std::ranges::count(constants.substr(0, number), '$'));
    text.remove_prefix(static_cast<size_t>(end - text.data()));
  }
  return out.append(text);
}

}  // namespace drom::sql
