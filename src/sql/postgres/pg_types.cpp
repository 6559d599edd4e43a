#include "sql/postgres/pg_types.hpp"

#include <algorithm>
#include <charconv>
#include <string>

#include "base/text.hpp"
#include "drom/model/headers.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

bool is_word(char c) { return is_letter_or_digit(c, "_"); }

std::string_view first_word(std::string_view text) {
  const auto begin = std::ranges::find_if(text, is_word);
  const auto end = std::find_if_not(begin, text.end(), is_word);
  return {begin, end};
}

// The position of the first $`number`.
size_t place_of(std::string_view sql, size_t number) {
  const std::string name = "$" + std::to_string(number);
  size_t at = sql.find(name);
  while (at != std::string_view::npos && at + name.size() < sql.size() &&
         is_word(sql[at + name.size()]))
    at = sql.find(name, at + 1);
  return at;
}

}  // namespace

bool is_compared(std::string_view sql, size_t number) {
  const std::string_view verb = first_word(sql);
  if (iequals(verb, "select") || iequals(verb, "delete")) return true;
  // The clause that the parameter belongs to: the last one before it, at its level or outside.
  int depth = 0;
  size_t end = 0;  // of the word that is being passed
  for (size_t at = std::min(place_of(sql, number), sql.size()); at > 0; --at) {
    const char c = sql[at - 1];
    if (is_word(c)) {
      if (end == 0) end = at;
      if (at > 1 && is_word(sql[at - 2])) continue;
      const std::string_view word = sql.substr(at - 1, end - at + 1);
      end = 0;
      if (depth > 0) continue;
      if (iequals(word, "where") || iequals(word, "having") || iequals(word, "on")) return true;
      if (iequals(word, "set") || iequals(word, "values") || iequals(word, "select")) return false;
    } else if (c == ')') {
      ++depth;
    } else if (c == '(' && depth > 0) {
      --depth;
    }
  }
  return false;
}

bool is_cast(std::string_view sql, size_t number) {
  const size_t at = place_of(sql, number);
  if (at == std::string_view::npos) return false;
  const std::vector<std::string_view> tokens = sql_tokens(sql.substr(at), &kPostgres);
  return tokens.size() > 1 && (tokens[1].starts_with(':') || is_one_of(tokens[1], "as"));
}

std::vector<Oid> declared_types(const Command& command, const std::vector<Oid>& base,
                                const std::vector<Oid>& inferred, bool better) {
  std::vector<Oid> out;
  if (command.params.size() != inferred.size()) return out;
  for (size_t i = 0; i < inferred.size(); ++i) {
    Oid type = own_type(command.params[i], inferred[i]);
    if (type != 0 && !is_compared(command.sql, i + 1)) type = 0;
    if (type == 0 && better) type = better_type(command.params[i], inferred[i]);
    if (type == 0) continue;
    if (out.empty()) out = base;
    out.resize(inferred.size());
    out[i] = type;
  }
  return out;
}

std::vector<Oid> types_of_values(const Command& command) {
  std::vector<Oid> out;
  for (const Value& value : command.params) out.push_back(type_of(value));
  return out;
}

size_t unknown_parameter(std::string_view state, std::string_view message) {
  const size_t sign = message.rfind('$');
  if (state != "42P18" || sign == std::string_view::npos) return 0;
  size_t number = 0;
  std::from_chars(message.data() + sign + 1, message.data() + message.size(), number);
  return number;
}

std::set<std::string> tables_named_in(const Command& command) {
  const std::vector<std::string_view> tokens = sql_tokens(command.sql, &kPostgres);
  std::set<std::string> out;
  if (tokens.empty() ||
      !is_one_of(tokens[0], "select insert update delete merge with table values ("))
    return out;
  std::vector<bool> in_from(1);  // for each open parenthesis
  bool expected = false;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const std::string_view token = tokens[i];
    if (token == "(") {
      in_from.push_back(false);
    } else if (is_one_of(token, "from join using into update table")) {
      in_from.back() = is_one_of(token, "from join using");
      expected = true;
    } else if (is_one_of(token, "select values with set where group order returning for of skip")) {
      in_from.back() = expected = false;
    } else if (!is_one_of(token, "only lateral")) {
      if (token == ")" && in_from.size() > 1) in_from.pop_back();
      const bool name = is_word(token[0]) || token[0] == '"' || (token[0] & 0x80) != 0;
      const bool call = in_from.back() && i + 1 < tokens.size() && tokens[i + 1] == "(";
      if (expected && name && !call) out.emplace(token);
      expected = token == "," && in_from.back();
    }
  }
  if (!command.server_zone)
    std::erase_if(out, [](const std::string& table) {
      const std::string_view name = std::string_view(table).substr(table.find('.') + 1);
      return name.starts_with("drom_") || name.starts_with("outbox_") || name.starts_with("pg_");
    });
  return out;
}

}  // namespace drom::sql
