#include "connectors/sql/sql_spelling.hpp"

#include <algorithm>

#include "drom/model/headers.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/tokens.hpp"

namespace drom::sqlc {
namespace {

using sql::Dialect;

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; }
bool is_one_of(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }

char at_or_blank(std::string_view sql, size_t at) { return at < sql.size() ? sql[at] : ' '; }

// The name that begins at `at`, or an empty text.
std::string name_at(std::string_view sql, size_t at) {
  if (!is_letter(at_or_blank(sql, at))) return {};
  size_t end = at;
  while (end < sql.size() && is_word(sql[end])) ++end;
  return std::string(sql.substr(at, end - at));
}

char last_before(std::string_view sql, size_t at) {
  while (at > 0 && is_blank(sql[at - 1])) --at;
  return at > 0 ? sql[at - 1] : '(';
}

size_t next_after(std::string_view sql, size_t at) {
  while (at < sql.size() && is_blank(sql[at])) ++at;
  return at;
}

// True after an operator, a comma or `(`: what follows is a value, not a binary operator.
bool wants_value(std::string_view sql, size_t at) {
  return is_one_of(last_before(sql, at), "=<>(,+-*/");
}

bool declares(std::string_view statement) {
  return std::ranges::any_of(sql::sql_tokens(statement), [](std::string_view token) {
    return sql::is_one_of(token, "declare exec execute create alter");
  });
}

SqlDoubt no_parameter(const std::string& found, const std::string& instead) {
  return {"'" + found + "' is no parameter here", "write " + instead};
}

std::optional<SqlDoubt> question_mark(std::string_view sql, size_t at, const sql::Syntax& syntax) {
  const char next = at_or_blank(sql, at + 1);
  // Operators of jsonb: doc ? 'key', ?| and ?&, @?
  if (syntax.sign_operators) {
    const size_t after = next_after(sql, at + 1);
    const bool ends = after == sql.size() || is_one_of(sql[after], "),;");
    if (next == '|' || next == '&' || (at > 0 && sql[at - 1] == '@')) return std::nullopt;
    if (!ends && !wants_value(sql, at)) return std::nullopt;
  }
  return no_parameter("?", "# for values by position, or :#name");
}

}  // namespace

std::optional<SqlDoubt> foreign_parameter(std::string_view sql, size_t at, bool in_brackets,
                                          Dialect dialect) {
  const sql::Syntax& syntax = sql::Syntax::of(dialect);
  const char before = at > 0 ? sql[at - 1] : ' ';
  const char next = at_or_blank(sql, at + 1);
  const std::string name = name_at(sql, at + 1);
  switch (sql[at]) {
    case '@':  // as in SQL Server; `<@` and `@@` are operators, `@@x` is a setting
      if (name.empty() || is_word(before) || before == '@' ||
          (before == '<' && !syntax.declared_variables))
        return std::nullopt;
      if (syntax.user_variables && (!syntax.declared_variables || declares(sql)))
        return std::nullopt;
      return no_parameter(
          "@" + name,
          ":#" + name + (syntax.sign_operators ? "; the absolute value is abs(" + name + ")" : ""));
    case ':':  // as in JPA and Oracle
      if (name.empty() || in_brackets || before == ':') return std::nullopt;
      if (at_or_blank(sql, at + 1 + name.size()) == '[')  // `:body[customer]`
        return no_parameter(":" + name, ":#${" + name + "[...]}");
      return no_parameter(":" + name, ":#" + name);
    case '$':
      if (next == '{') return no_parameter("${...}", ":#${...}");
      if (next >= '0' && next <= '9' && !is_word(before))
        return no_parameter("$" + std::string(1, next), ":#name, or # for values by position");
      if (name.empty() || syntax.user_variables || is_word(before)) return std::nullopt;
      return no_parameter("$" + name, ":#" + name);
    case '#':  // as in MyBatis
      if (next != '{') return std::nullopt;
      return no_parameter("#{...}", ":#name");
    case '%':  // as in Python
      if (!wants_value(sql, at)) return std::nullopt;
      if (next == '(' || name == "s" || name == "d")
        return no_parameter("%" + std::string(1, next), ":#name, or # for values by position");
      return std::nullopt;
    case '?': return question_mark(sql, at, syntax);
    default: return std::nullopt;
  }
}

std::optional<SqlDoubt> quoted_parameter(std::string_view literal) {
  for (size_t at = 0; at + 1 < literal.size(); ++at) {
    const std::string_view rest = literal.substr(at);
    if (rest.starts_with("${") && rest.find('}') != std::string_view::npos) {
      const std::string text(rest.substr(0, rest.find('}') + 1));
      return SqlDoubt{"'" + text + "' stands in quotes, so it is taken as it is written",
                      "write :#" + text + " without quotes"};
    }
    if (!rest.starts_with(":#")) continue;
    const std::string name = name_at(rest, 2);
    if (name.empty()) continue;
    return SqlDoubt{
        "':#" + name + "' stands in quotes, so it is no parameter",
        "leave the quotes out; a pattern is put together: LIKE concat('%', :#" + name + ", '%')"};
  }
  return std::nullopt;
}

std::optional<SqlDoubt> unset_variable(std::string_view sql, size_t at) {
  const std::string name = name_at(sql, at + 1);
  if (name.empty() || (at > 0 && sql[at - 1] == '@')) return std::nullopt;
  const size_t first = next_after(sql, 0);
  if (iequals(sql.substr(first, 3), "set")) return std::nullopt;
  for (size_t i = 0; i < sql.size(); ++i) {
    if (sql[i] != '@' || !iequals(name_at(sql, i + 1), name)) continue;
    const size_t after = next_after(sql, i + 1 + name.size());
    if (sql.substr(after).starts_with(":=")) return std::nullopt;
    // SELECT ... INTO @a, @b
    size_t back = i;
    while (back > 0 &&
           (is_blank(sql[back - 1]) || is_word(sql[back - 1]) || is_one_of(sql[back - 1], "@,")))
      --back;
    const std::string_view list = sql.substr(back, i - back);
    const auto is_into = [](char a, char b) { return (a | 0x20) == b; };
    constexpr std::string_view kInto = "into ";
    if (std::search(list.begin(), list.end(), kInto.begin(), kInto.end(), is_into) != list.end())
      return std::nullopt;
  }
  return SqlDoubt{"'@" + name +
                      "' is a variable of the session, and null unless an earlier "
                      "statement of the transaction has set it",
                  "a parameter is written :#" + name};
}

}  // namespace drom::sqlc
