#include "config/first_mistakes.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "config/option_value.hpp"
#include "config/secrets.hpp"
#include "config/suggest.hpp"
#include "drom/base/json.hpp"
#include "expr/operators.hpp"
#include "expr/scan.hpp"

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
  return signs.contains(text[end + 1]);
}

// "${n} > 100". Between two values, words such as `in` and `is` are usual in a text.
bool is_comparison(std::string_view text) {
  size_t word = 0;
  ExpressionError ignored;
  const size_t at = expr::find_word(text, expr::operator_words(), word);
  return text.starts_with("${") && at != std::string_view::npos &&
         (!expr::is_name_char(text[at]) || (text.ends_with('\'') && !text.ends_with("}'"))) &&
         expr::find_word(text, {"?", "?:", "~>", "?~>"}, word) == std::string_view::npos &&
         compile_expression("simple", text, ExpressionUse::predicate, ignored);
}

// Outside of ${...}, `?:` is an operator only between one function and one value.
bool has_default_in_text(std::string_view text) {
  size_t word = 0;
  const size_t at = expr::find_word(text, {"?:"}, word);
  if (at == std::string_view::npos || text.starts_with("$init")) return false;
  const auto is_function = [](std::string_view part) {
    return expr::function_start(part, 0) > 0 && expr::function_end(part, 0) == part.size();
  };
  const std::string_view left = trimmed(text.substr(0, at)), right = trimmed(text.substr(at + 2));
  const bool is_value = is_function(right) || expr::is_quoted(right) || parse_number(right) ||
                        parse_boolean(right) || right == "null";
  return left.ends_with('}') && !(is_function(left) && is_value);
}

// "${header.X-Api-Key}" or "'{{hook.token}}'", but not "${header.tokenType}".
bool names_secret(std::string_view operand) {
  const std::string_view name = trim(operand, "'\"}]): ");
  const std::string_view word = name.substr(name.find_last_of("{[:") + 1);
  return !word.empty() && is_secret_name(word) && !is_secret_name(word.substr(0, word.size() - 1));
}

bool reads_setting(std::string_view operand) {
  constexpr std::array kStarts = {"{{", "${env", "${sysenv", "${properties:"};
  return std::ranges::any_of(kStarts, [&](const char* one) { return operand.find(one) != kNone; });
}

// A value of the message against a signature, or against a secret of the configuration.
bool compares_secret(std::string_view condition) {
  size_t word = 0;
  const size_t at = expr::find_word(condition, {"==", "!="}, word);
  if (at == kNone) return false;
  const std::string_view left = condition.substr(0, at), right = condition.substr(at + 2);
  if (left.find('{') == kNone || right.find('{') == kNone) return false;
  return condition.find("${hmac(") != kNone || (reads_setting(left) != reads_setting(right) &&
                                                (names_secret(left) || names_secret(right)));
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
  if (word.starts_with("{{") || (is_text && comment.contains("${")))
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

void check_compared_secret(const ExpressionSpec& written, Diagnostics& diagnostics) {
  if (written.language != "simple") return;
  for (std::string_view rest = written.text;;) {
    size_t word = 0;
    const size_t end = expr::find_word(rest, {"&&", "||"}, word);
    if (compares_secret(rest.substr(0, end)))
      return diagnostics.warning(
          code_of({Guess::unsafe_combination, "compared-secret"}), written.where,
          "a secret is compared with == or !=, which is not constant-time and takes two missing values for equal",
          "write ${secureEquals(A, B)}");
    if (end == kNone) return;
    rest.remove_prefix(end + 2);
  }
}

void check_unevaluated(const ExpressionSpec& written, Diagnostics& diagnostics) {
  if (written.language == "simple" && expr::looks_like_path(trimmed(written.text)))
    diagnostics.warning(code_of(Guess::literal_text), written.where, "this text is not evaluated",
                        "write it as in ${body[id]}, or use `constant` for the text itself");
}

void check_filtered_list(const ExpressionSpec& written, Diagnostics& diagnostics) {
  const auto names_form = [](const auto& option) {
    return is_among(option.first, {"resultType", "unpackArray", "option"});
  };
  // lint: allow(expression-text) the warning is about how a path is written
  if ((written.language != "jsonpath" && !written.text.starts_with("${jsonpath(")) ||
      !expr::selects_by_filter(written.text) || std::ranges::any_of(written.options, names_form))
    return;
  const expr::Doubt doubt = expr::filtered_list();
  diagnostics.warning(code_of(doubt.rule), written.where, doubt.what, doubt.cure);
}

void check_operators_in_text(const ExpressionSpec& written, Diagnostics& diagnostics) {
  const bool json = written.language == "json";
  const Result<Value> root = json ? parse_json(written.text) : Value(written.text);
  if (!root || (!json && written.language != "simple")) return;
  for (std::vector<const Value*> open = {&*root}; !open.empty();) {
    const Value& one = *open.back();
    open.pop_back();
    if (const List* const list = one.as_list())
      for (const Value& item : *list) open.push_back(&item);
    if (const Object* const object = one.as_object())
      for (const Object::Entry& entry : *object) open.push_back(&entry.second);
    const std::string_view text = trimmed(one.letters());
    const auto warn = [&](const char* what, const char* hint) {
      diagnostics.warning(code_of(Guess::literal_text), written.where,
                          (json ? in_quotes(text) + ": " : "") + what, hint);
    };
    if (is_comparison(text))
      warn(
          "this is no condition here: it gives a text with the operator in it, which counts as true",
          "put the whole comparison into one ${...}, as in ${body[total] > 100}");
    else if (has_default_in_text(text))
      warn("this ?: is a part of the text",
           "write it inside the braces, as in ${header.name ?: 'none'}");
    else if (json && is_arithmetic(text))  // check_value_expression() has that of `simple`
      warn("the result is a text with this sign in it",
           "calculate with a function such as ${decimalMultiply(...)}, or with `jq`");
  }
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
  if (!folded_name(option).contains("cors")) return {};
  return "declare the operation with `rest`, and set enableCORS there";
}

std::string hint_for_curly_quotes(std::string_view error) {
  for (size_t at = 0; (at = error.find('\'', at)) != std::string_view::npos;)
    if (starts_curly(error.substr(++at))) return kPlainQuotes;
  return {};
}

}  // namespace drom
