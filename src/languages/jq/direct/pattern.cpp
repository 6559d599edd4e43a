#include "languages/jq/direct/pattern.hpp"

#include <algorithm>
#include <cmath>

#include "base/to_number.hpp"
#include "expr/scan.hpp"

namespace drom::jq::direct {
namespace {

bool is_among(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }
bool is_ascii(char c) { return static_cast<unsigned char>(c) < 0x80; }
bool is_alphanumeric(char c) { return is_digit(c) || ((c | ' ') >= 'a' && (c | ' ') <= 'z'); }

char take_char(std::string_view& rest) {
  if (rest.empty()) return '\0';
  const char out = rest[0];
  rest.remove_prefix(1);
  return out;
}

}  // namespace

bool Pattern::read_escape(std::string_view& rest) {
  const char c = take_char(rest);
  needs_ascii_ |= is_among(c, "dwsDWS");
  return is_among(c, "dwsDWSnrt\\.^$|?*+()[]{}/-\"");
}

bool Pattern::read_class(std::string_view& rest) {
  if (rest.starts_with('^')) take_char(rest);
  if (rest.starts_with(':') || rest.starts_with('.') || rest.starts_with('=')) return false;
  do {
    const char c = take_char(rest);
    if (is_alphanumeric(c) && rest.size() > 1 && rest[0] == '-' && is_alphanumeric(rest[1]))
      rest.remove_prefix(2);
    else if (c == '\\'  ? !read_escape(rest)
             : c == '-' ? !rest.starts_with(']')
                        : !is_alphanumeric(c) && !is_among(c, " _.,:;@/+#%=!?*()$'\""))
      return false;
  } while (!rest.starts_with(']'));
  return take_char(rest) == ']';
}

// {2} or {2,4}
bool Pattern::read_count(std::string_view& rest) {
  const size_t end = rest.find('}');
  if (end == std::string_view::npos) return false;
  const std::string_view counts = rest.substr(0, end);
  const size_t comma = counts.find(',');  // npos + 1 is 0
  uint8_t least = 0, most = 0;
  if (!to_number(counts.substr(0, comma), least) || !to_number(counts.substr(comma + 1), most) ||
      most < least || most == 0)
    return false;
  work_ = (work_ + most) * (most - least + 1);
  rest.remove_prefix(end + 1);
  return true;
}

bool Pattern::read(std::string_view rest, Use use) {
  const auto branches = static_cast<double>(std::ranges::count(rest, '|') + 1);
  work_ = static_cast<double>(rest.size()) * branches;
  degree_ = rest.starts_with('^') && branches == 1 ? 0 : 1;
  bool repeatable = false;
  while (!rest.empty()) {
    const char c = take_char(rest);
    if (is_among(c, "*+?{") && !repeatable) return false;
    repeatable = !is_among(c, "*+?{()|^$");
    needs_one_line_ |= is_among(c, ".^$");
    degree_ += c == '*' || c == '+';
    work_ *= c == '?' ? 2 : c == '(' ? branches : 1;
    // The gsub of libjq 1.6 finds a new start after each match.
    if (c == ']' || c == '}' || c == '\0' || (c == '^' && use == Use::all) ||
        (c == '\\' && !read_escape(rest)) || (c == '[' && !read_class(rest)) ||
        (c == '{' && !read_count(rest)))
      return false;
  }
  return true;
}

std::optional<Pattern> Pattern::compile(std::string_view text, bool ignores_case, Use use) {
  Pattern out;
  out.needs_ascii_ = ignores_case;
  if (!out.read(text, use) || (ignores_case && !std::ranges::all_of(text, is_ascii)))
    return std::nullopt;
  Result<expr::Regex> regex =
      expr::Regex::compile((ignores_case ? "(?i)" : "") + std::string(text));
  if (!regex) return std::nullopt;
  // The versions differ in how they replace an empty match.
  const Result<bool> empty = regex->found_in("");
  if (use != Use::test && (!empty || *empty)) return std::nullopt;
  out.regex_ = std::move(*regex);
  return out;
}

std::optional<size_t> Pattern::steps_for(std::string_view text) const {
  for (const char c : text) {
    const bool control = is_ascii(c) && c < ' ' && c != '\t';
    if (is_ascii(c) ? control && (needs_one_line_ || !is_among(c, "\n\r")) : needs_ascii_)
      return std::nullopt;
  }
  if (needs_one_line_)
    for (const std::string_view line_end : {"\u0085", "\u2028", "\u2029"})
      if (text.find(line_end) != std::string_view::npos) return std::nullopt;
  constexpr double kStepsToStart = 20, kWorkPerStep = 4, kStepsMax = 1e9;
  const auto size = static_cast<double>(text.size() + 1);
  const double work = work_ * std::pow(size, degree_) + size;
  return static_cast<size_t>(std::min(kStepsToStart + work / kWorkPerStep, kStepsMax));
}

}  // namespace drom::jq::direct
