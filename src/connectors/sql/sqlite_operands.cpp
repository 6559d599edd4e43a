#include "connectors/sql/sqlite_operands.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>
#include <utility>

#include "base/text.hpp"
#include "connectors/sql/sql_spelling.hpp"
#include "drom/model/headers.hpp"

namespace drom::sqlc {
namespace {

bool is_name(char c) { return is_word(c) || (c != '\0' && std::strchr(".\"`[]", c)); }
bool is_comparison(char c) { return c != '\0' && std::strchr("<>=!", c); }
bool is_arithmetic(char c) { return c != '\0' && std::strchr("+-*/%|&", c); }

std::string_view without_blanks_behind(std::string_view text) {
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}
std::string_view without_blanks(std::string_view text) { return trim(text, " \t\r\n"); }

std::string_view last_word(std::string_view text) {
  text = without_blanks_behind(text);
  size_t begin = text.size();
  while (begin > 0 && is_word(text[begin - 1])) --begin;
  return text.substr(begin);
}

// True for a word that an operand in parentheses can follow: `WHERE (due) < $1`; other words name a
// function.
bool is_keyword(std::string_view word) {
  constexpr std::string_view kKeywords[] = {"",     "where",  "and",    "or",   "not",  "on",
                                            "when", "having", "select", "then", "else", "by"};
  return std::ranges::any_of(kKeywords, [&](std::string_view one) { return iequals(word, one); });
}

// The clause that ends `before`: `SET a = $1` stores the value, `WHERE a = $1` compares it.
std::string_view clause_of(std::string_view before) {
  for (size_t at = before.size(); at > 0; --at) {
    if (!is_word(before[at - 1]) || (at < before.size() && is_word(before[at]))) continue;
    const std::string_view word = last_word(before.substr(0, at));
    for (const std::string_view clause : {"set", "where", "having", "on", "when"})
      if (iequals(word, clause)) return clause;
  }
  return {};
}

// True in `VALUES ($1, $2), ($3` and `IN ($1`, false in `f($1`. The affinity of the column on the
// left applies to an IN list.
bool in_tuple(std::string_view before) {
  int depth = 0;
  for (size_t at = before.size(); at > 0; --at) {
    if (before[at - 1] == ')') ++depth;
    if (before[at - 1] != '(' || depth-- > 0) continue;
    const std::string_view outside = without_blanks_behind(before.substr(0, at - 1));
    const std::string_view word = last_word(outside);
    return iequals(word, "values") || iequals(word, "in") || outside.ends_with(',');
  }
  return false;
}

bool is_stored(std::string_view before, std::string_view after) {
  before = without_blanks_behind(before);
  after = without_blanks(after);
  const bool ends = after.empty() || after.front() == ',' || after.front() == ')' ||
                    after.front() == ';' || is_word(after.front());
  if (!ends || before.empty()) return false;
  if (before.back() == '=') return clause_of(before) == "set";
  return (before.back() == '(' || before.back() == ',') && in_tuple(before);
}

std::string_view without_word(std::string_view text, std::string_view word) {
  text = without_blanks_behind(text);
  if (iequals(last_word(text), word)) text.remove_suffix(word.size());
  return without_blanks_behind(text);
}

// The expression that a parameter is compared with.
struct Operand {
  size_t begin = 0;
  size_t end = 0;
  char sign = '\0';      // adjacent operator, as in `a * b`; then it is the last or first part
  bool ordered = false;  // by < or >, or BETWEEN
};

bool is_order(std::string_view comparison) {
  return comparison.find_first_of("<>") != std::string_view::npos && comparison != "<>";
}

// Finds the parenthesis that matches the last character of `text`, or the first if `step` is 1.
// Skips quoted text. npos if unbalanced.
size_t matching(std::string_view text, int step) {
  int depth = 0;
  char quote = '\0';
  for (size_t i = 0; i < text.size(); ++i) {
    const size_t at = step > 0 ? i : text.size() - 1 - i;
    const char c = text[at];
    if (quote != '\0') {
      if (c == quote) quote = '\0';
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c == '(' || c == ')') {
      depth += c == (step > 0 ? '(' : ')') ? 1 : -1;
      if (depth == 0) return at;
    }
  }
  return std::string_view::npos;
}

// `doc ->> '$.due'` without its paths; empty if a quoted text at the end is not a path.
std::string_view without_paths(std::string_view text) {
  while (text.ends_with('\'')) {
    text.remove_suffix(1);
    text = without_blanks_behind(text.substr(0, std::min(text.rfind('\''), text.size())));
    const size_t arrow = text.ends_with("->>") ? 3 : text.ends_with("->") ? 2 : text.size();
    text = without_blanks_behind(text.substr(0, text.size() - arrow));
  }
  return text;
}

// The column, path or function call at the end of `before`, followed by a comparison operator or
// BETWEEN.
std::optional<Operand> operand_before(std::string_view before, bool range) {
  std::string_view rest = without_blanks_behind(before);
  const std::string_view all = rest;
  if (range) rest = without_word(without_word(rest, "between"), "not");
  while (!rest.empty() && is_comparison(rest.back())) rest.remove_suffix(1);
  if (rest.size() == all.size()) return std::nullopt;
  const bool ordered = range || is_order(all.substr(rest.size()));
  rest = without_blanks_behind(rest);
  const size_t end = rest.size();
  rest = without_paths(rest);
  if (rest.empty()) return std::nullopt;
  size_t begin = rest.size();
  const bool in_parentheses = rest.ends_with(')');
  if (in_parentheses) {
    begin = matching(rest, -1);
    if (begin == std::string_view::npos) return std::nullopt;
    rest = without_blanks_behind(rest.substr(0, begin));
  }
  if (!in_parentheses || !is_keyword(last_word(rest))) {
    while (!rest.empty() && is_name(rest.back())) rest.remove_suffix(1);
    begin = rest.size();
  }
  rest = without_blanks_behind(rest);
  if (begin == end) return std::nullopt;
  const bool computed = !rest.empty() && is_arithmetic(rest.back());
  return Operand{begin, end, computed ? rest.back() : '\0', ordered};
}

// The operand in `$1 < column`; `after` is the text after the parameter.
std::optional<Operand> operand_after(std::string_view after) {
  size_t at = 0;
  while (at < after.size() && is_blank(after[at])) ++at;
  const size_t sign = at;
  while (at < after.size() && is_comparison(after[at])) ++at;
  if (at == sign) return std::nullopt;
  const bool ordered = is_order(after.substr(sign, at - sign));
  while (at < after.size() && is_blank(after[at])) ++at;
  size_t end = at;
  while (end < after.size() && is_name(after[end])) ++end;
  const size_t parenthesis = after.find_first_not_of(" \t\r\n", end);
  if (parenthesis != std::string_view::npos && after[parenthesis] == '(') {
    const size_t last = matching(after.substr(parenthesis), 1);
    if (last == std::string_view::npos) return std::nullopt;
    end = parenthesis + last + 1;
  }
  const std::string_view rest = without_blanks(after.substr(end));
  if (end == at) return std::nullopt;
  const bool computed = !rest.empty() && is_arithmetic(rest.front());
  return Operand{at, end, computed ? rest.front() : '\0', ordered};
}

std::string as_time(std::string_view expression) {
  return "drom_time(" + std::string(expression) + ")";
}
void make_time(std::string& text, const Operand& operand) {
  const size_t size = operand.end - operand.begin;
  const std::string time = as_time(std::string_view(text).substr(operand.begin, size));
  const bool touches_word = operand.begin > 0 && is_word(text[operand.begin - 1]);  // `WHERE(a)`
  text.replace(operand.begin, size, touches_word ? " " + time : time);
}

// True if REAL holds the number with all its digits.
bool is_exact(const Decimal& decimal) {
  const auto digits_of = [](std::string_view text) {
    std::string out;
    for (const char c : text.substr(0, text.find_first_of("eE")))
      if (c >= '0' && c <= '9' && (c != '0' || !out.empty())) out += c;
    out.erase(out.find_last_not_of('0') + 1);
    return out;
  };
  const std::optional<double> number = Value(decimal).to_double();
  if (!number) return false;
  char buffer[32];
  const auto [end, error] = std::to_chars(buffer, buffer + sizeof buffer, *number);
  return error == std::errc() && digits_of({buffer, end}) == digits_of(decimal.digits);
}

bool is_number(std::string_view text) {
  constexpr size_t kSizeMax = 16;  // REAL holds all digits
  if (text.starts_with('-')) text.remove_prefix(1);
  return !text.empty() && text.size() <= kSizeMax && is_digit(text.front()) &&
         is_digit(text.back()) && std::ranges::count(text, '.') <= 1 &&
         text.find_first_not_of("0123456789.") == std::string_view::npos;
}
bool is_time(std::string_view text) {
  constexpr size_t kDate = 10;  // 2026-11-30
  return text.size() > kDate && text[kDate] == 'T' && parse_iso8601(text);
}

// The type that a value is compared as. Text is treated as a number or time only if the other
// operand indicates that type.
struct Reading {
  enum class Kind : uint8_t { as_it_is, number, time };
  Kind kind = Kind::as_it_is;
  bool text = false;
};
using Kind = Reading::Kind;

Reading reading_of(const Value& value) {
  if (value.as_time()) return {Kind::time};
  if (const Decimal* const decimal = value.as_decimal())
    return {is_exact(*decimal) ? Kind::number : Kind::as_it_is};
  if (!value.is_readable()) return {};
  const std::string_view letters = value.letters();
  if (is_number(letters)) return {Kind::number, true};
  return {is_time(letters) ? Kind::time : Kind::as_it_is, true};
}

// A parameter's conversion. With an `operand`, it is numeric only if that operand is numeric.
struct Conversion {
  Kind kind = Kind::as_it_is;
  std::string operand;
};

std::string convert(const std::string& parameter, const Conversion& conversion) {
  if (conversion.kind == Kind::time) return as_time(parameter);
  const std::string number = "CAST(" + parameter + " AS NUMERIC)";
  if (conversion.operand.empty()) return number;
  return "CASE WHEN typeof(" + conversion.operand + ") IN ('integer', 'real') THEN " + number +
         " ELSE " + parameter + " END";
}

// For the texts around a name: `sum(a) AS total`, or without AS at the end of a result column.
bool is_alias(std::string_view before, std::string_view after) {
  const std::string_view word = last_word(before);
  if (iequals(word, "as")) return true;
  after = without_blanks(after);
  return (after.starts_with(',') || iequals(after.substr(0, 4), "from")) &&
         (without_blanks_behind(before).ends_with(')') ||
          (!is_keyword(word) && !iequals(word, "distinct")));
}

// True for a name that can refer to a calculated value: in HAVING, or as an alias.
bool is_calculated(std::string_view name, std::string_view before) {
  if (clause_of(before) == "having") return true;
  name = name.substr(name.rfind('.') + 1);
  for (size_t at = before.size(); at >= name.size(); --at) {
    const std::string_view rest = before.substr(0, at - name.size());
    const bool ends = at == before.size() || !is_word(before[at]);
    if (ends && iequals(before.substr(rest.size(), name.size()), name) &&
        rest.size() > without_blanks_behind(rest).size() && is_alias(rest, before.substr(at)))
      return true;
  }
  return false;
}

// SQLite converts a text for a column of numbers, but not for `sum(a)`, `a * b` or `5`.
std::optional<Conversion> for_number(std::string_view text, const Operand& operand,
                                     std::string_view before) {
  if (operand.sign == '|' || operand.sign == '&') return std::nullopt;
  const std::string_view other = text.substr(operand.begin, operand.end - operand.begin);
  if (operand.sign != '\0' || is_digit(other.front())) return Conversion{Kind::number, ""};
  if (!other.ends_with(')') && !other.ends_with('\'') && !is_calculated(other, before))
    return std::nullopt;
  return Conversion{Kind::number, std::string(other)};
}

// The conversion of a parameter between `before` and `after`. For a time, also converts the other
// operand. `range`: `BETWEEN` precedes it, and a second parameter of its kind follows.
std::optional<Conversion> conversion_of(Reading reading, std::string& before, std::string& after,
                                        bool range) {
  if (reading.kind == Kind::number && !reading.text) return Conversion{Kind::number, ""};
  std::optional<Operand> operand = operand_before(before, range);
  std::string& text = operand ? before : after;
  if (!operand) operand = operand_after(after);
  if (!operand) return std::nullopt;
  if (reading.kind == Kind::number) return for_number(text, *operand, before);
  if (operand->sign != '\0' || (reading.text && !operand->ordered)) return std::nullopt;
  make_time(text, *operand);
  return Conversion{Kind::time, ""};
}

}  // namespace

bool wants_conversion(const Value& value) { return reading_of(value).kind != Kind::as_it_is; }

std::string sqlite_statement(const std::vector<std::string>& pieces, const List& values) {
  std::string out = pieces.front();
  std::optional<Conversion> range;  // of $2 in `BETWEEN $1 AND $2`
  for (size_t i = 0; i < values.size(); ++i) {
    const std::string parameter = "$" + std::to_string(i + 1);
    std::string after = pieces[i + 1];
    const Reading reading = reading_of(values[i]);
    std::optional<Conversion> conversion = std::exchange(range, std::nullopt);
    // Column affinity converts stored values.
    if (!conversion && reading.kind != Kind::as_it_is && !is_stored(out, after)) {
      const bool in_range = iequals(last_word(out), "between") && i + 1 < values.size() &&
                            reading_of(values[i + 1]).kind == reading.kind &&
                            iequals(without_blanks(after), "and");
      conversion = conversion_of(reading, out, after, in_range);
      if (in_range) range = conversion;
    }
    out += (conversion ? convert(parameter, *conversion) : parameter) + after;
  }
  return out;
}

}  // namespace drom::sqlc
