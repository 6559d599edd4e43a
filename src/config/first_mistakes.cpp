#include "config/first_mistakes.hpp"

#include <algorithm>

#include "config/option_value.hpp"

namespace drom {
namespace {

constexpr std::string_view kCurlyQuotes[] = {"\u2018", "\u2019", "\u201A",
                                             "\u201C", "\u201D", "\u201E"};
constexpr const char* kPlainQuotes = "replace the curly quotes by ' or \"";

bool starts_curly(std::string_view text) {
  return std::ranges::count(kCurlyQuotes, text.substr(0, 3)) > 0;
}

bool is_one_function(std::string_view text) {
  return text.starts_with("${") && text.find('}') == text.size() - 1;
}

// "${n} % 3". Between two values, + - and / are usual in a text.
bool is_arithmetic(std::string_view text) {
  const size_t end = text.find('}') + 1;
  if (!is_one_function(text.substr(0, end)) || text.size() < end + 4 || text[end] != ' ' ||
      text[end + 2] != ' ')
    return false;
  const std::string_view right = text.substr(end + 3);
  const std::string_view signs = parse_number(right) ? "%*+-/" : is_one_function(right) ? "%*" : "";
  return signs.find(text[end + 1]) != std::string_view::npos;
}

// The NAME of the first ${NAME} or ${NAME:-default}.
std::string_view shell_variable(std::string_view text) {
  for (size_t at = 0; (at = text.find("${", at)) != std::string_view::npos;) {
    at += 2;
    const size_t end = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789", at);
    if (end != std::string_view::npos && end > at + 1 && (text[end] == '}' || text[end] == ':'))
      return text.substr(at, end - at);
  }
  return {};
}

}  // namespace

void check_plain_scalar(std::string_view value, std::string_view source, const Location& where,
                        Diagnostics& diagnostics) {
  if (value.size() >= 6 && starts_curly(value) && starts_curly(value.substr(value.size() - 3)))
    diagnostics.warning("E0109", where, "curly quotes are a part of the text", kPlainQuotes);
  if (!source.starts_with(value) || source.substr(value.size(), 2) != " #") return;
  std::string_view comment = source.substr(value.size() + 2);
  comment = comment.substr(0, comment.find('\n'));
  const std::string_view word = comment.substr(0, comment.find(' '));
  const bool is_text = !word.empty() && !word.starts_with('-') && !word.ends_with(':');
  if (word.starts_with("{{") || (is_text && comment.find("${") != std::string_view::npos))
    diagnostics.warning("E0109", where, "the text ends before ' #', which begins a comment",
                        "put the whole text into quotes");
}

void check_value_expression(const ExpressionSpec& written, Diagnostics& diagnostics) {
  const size_t function = written.text.find("${");
  if (written.language == "constant" && function != std::string::npos &&
      written.text.find('}', function) != std::string::npos)
    diagnostics.warning("E0511", diagnostics.inside(written.where, written.text, function),
                        "`constant` does not fill in ${...}",
                        "write `simple` in its place, unless that very text is meant");
  if (written.language == "simple" && is_arithmetic(trimmed(written.text)))
    diagnostics.warning("E0511", written.where,
                        "`simple` does not calculate: the result is a text with this sign in it",
                        "calculate with `jq` or `lua`, or add with ${sum(...)}");
}

std::string check_shell_variables(const ConfigSpec& spec, const std::vector<OptionText>& options,
                                  Diagnostics& diagnostics) {
  std::string out;
  for (const OptionText& written : options) {
    const auto option = std::ranges::find(spec.options, written.name, &OptionSpec::name);
    // A list can be the command line of a shell.
    if (option == spec.options.end() || option->type == OptionType::list ||
        option->type == OptionType::expression || option->type == OptionType::predicate)
      continue;
    const std::string name(shell_variable(written.text));
    if (name.empty()) continue;
    const std::string hint = "write {{env:" + name + "}} to read the environment";
    diagnostics.add({Severity::warning, "E0511", written.where, "${" + name + "} is not filled in",
                     hint, option->secret});
    if (out.empty()) out = hint;
  }
  return out;
}

std::string hint_for_option(std::string_view owner, std::string_view option) {
  // lint: allow(plugin-name) its foreign options would be reported as Camel's
  if (owner != "platform-http") return {};
  if (option == "port" || option == "host")
    return "all routes share one server: set the property drom.http." + std::string(option);
  if (folded_name(option).find("cors") == std::string::npos) return {};
  return "declare the operation with `rest`, and set enableCORS there";
}

std::string hint_for_curly_quotes(std::string_view error) {
  for (size_t at = 0; (at = error.find('\'', at)) != std::string_view::npos;)
    if (starts_curly(error.substr(++at))) return kPlainQuotes;
  return {};
}

}  // namespace drom
