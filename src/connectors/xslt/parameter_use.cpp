#include "connectors/xslt/parameter_use.hpp"

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/text.hpp"

namespace drom::xslt {
namespace {

constexpr std::string_view kXmlBlanks = " \t\r\n";

bool continues_name(char c) { return is_word_byte(c, "_-."); }

std::string_view without_end(std::string_view text, size_t count) {
  return trim(text.substr(0, text.size() - std::min(count, text.size())), kXmlBlanks);
}

// True if `before` ends with the opening quote of this attribute.
bool opens_attribute(std::string_view before, std::string_view attribute) {
  return before.ends_with('\'') && without_end(before, 1).ends_with('=') &&
         without_end(without_end(before, 1), 1).ends_with(attribute);
}

// The attribute `name` of the element around the position `at`.
std::string_view name_of_element(std::string_view sheets, size_t at) {
  const size_t begin = std::min(sheets.rfind('<', at), at);
  const std::string_view tag = sheets.substr(begin, sheets.find('>', at) - begin);
  for (size_t quote = tag.find('\''); quote != kNone; quote = tag.find('\'', quote + 1))
    if (opens_attribute(tag.substr(0, quote + 1), "name"))
      return tag.substr(quote + 1, tag.find('\'', quote + 1) - quote - 1);
  return {};
}

// The name of the function whose call ends `before`; empty for bare parentheses.
std::string_view function_before(std::string_view before) {
  for (int depth = 0; !before.empty();) {
    depth += int{before.back() == ')'} - int{before.back() == '('};
    before.remove_suffix(1);
    if (depth == 0) break;
  }
  return before.substr(before.find_last_not_of("abcdefghijklmnopqrstuvwxyz-") + 1);
}

// `other` is the beginning of the other operand. A variable or parentheses can hold any type.
void add_comparison(std::string_view other, ParameterUse& use) {
  const auto begins = [&](std::string_view word) { return other.starts_with(word); };
  const bool boolean = (!other.empty() && is_digit(other[0])) ||
                       std::ranges::any_of(std::array{"true(", "false(", "not(", "boolean(",
                                                      "contains(", "starts-with(", "count("},
                                           begins);
  use.compared |= !boolean;
  use.tested |= boolean || begins("$") || begins("(");
}

void add_use(std::string_view before, std::string_view after, ParameterUse& use) {
  const auto ends = [&](std::string_view word) { return before.ends_with(word); };
  const auto begins = [&](std::string_view word) { return after.starts_with(word); };
  while (ends("(") && begins(")") && !without_end(before, 1).empty() &&
         !continues_name(without_end(before, 1).back())) {
    before = without_end(before, 1);
    after = trim(after.substr(1), kXmlBlanks);
  }
  if (begins("=") || begins("!=")) {
    add_comparison(trim(after.substr(after.find('=') + 1), kXmlBlanks), use);
  } else if (ends("=")) {
    before = without_end(before, ends("!=") ? 2 : 1);
    add_comparison(ends(")") ? std::string(function_before(before)) + "("
                             : std::string(before.substr(before.find_last_of(" '[(") + 1)),
                   use);
  } else {
    use.tested |= opens_attribute(before, "test") || begins("and") || begins("or") ||
                  std::ranges::any_of(std::array{"not(", "boolean(", "[", " and", " or"}, ends);
  }
}

}  // namespace

ParameterUse use_of_parameter(std::string sheets, const std::string& name) {
  std::erase(sheets, '\0');  // of UTF-16
  std::ranges::replace(sheets, '"', '\'');
  const std::string_view text = sheets;
  ParameterUse out;
  std::vector<std::string> names{name};
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string reference = "$" + names[i];
    for (size_t at = text.find(reference); at != kNone; at = text.find(reference, at + 1)) {
      const std::string_view rest = text.substr(at + reference.size());
      if (!rest.empty() && continues_name(rest[0])) continue;
      const std::string_view before = trim(text.substr(0, at), kXmlBlanks);
      const std::string_view after = trim(rest, kXmlBlanks);
      add_use(before, after, out);
      if (!opens_attribute(before, "select") || !after.starts_with('\'')) continue;
      const std::string_view copy = name_of_element(text, at);
      if (!copy.empty() && std::ranges::count(names, copy) == 0) names.emplace_back(copy);
    }
  }
  return out;
}

}  // namespace drom::xslt
