#include "base/text.hpp"

#include "drom/base/value.hpp"

namespace drom {

std::string ascii_lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = small_letter(c);
  return out;
}

std::string ascii_upper(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = capital_letter(c);
  return out;
}

bool has_prefix_ignoring_case(std::string_view text, std::string_view prefix) {
  return iequals(text.substr(0, prefix.size()), prefix);
}

std::string replace_all(std::string_view text, std::string_view from, std::string_view to) {
  std::string out;
  for (size_t at = 0; !from.empty() && (at = text.find(from)) != kNone;) {
    out.append(text.substr(0, at)).append(to);
    text.remove_prefix(at + from.size());
  }
  return out.append(text);
}

std::string with_single_spaces(std::string_view text, std::string_view blanks) {
  std::string out;
  for (const char c : trim(text, blanks))
    if (const char shown = blanks.contains(c) ? ' ' : c; shown != ' ' || !out.ends_with(' '))
      out += shown;
  return out;
}

std::string zero_padded(uint64_t number, size_t digits) {
  std::string out = std::to_string(number);
  return out.insert(0, digits - std::min(digits, out.size()), '0');
}

}  // namespace drom
