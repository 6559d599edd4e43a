#include "sql/table_use.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/route_call.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

std::string unqualified_word(std::string_view token) {
  return ascii_lower(trim(token.substr(token.rfind('.') + 1), "\"`[]"));
}

// It has an escape, or PostgreSQL cuts it.
bool is_odd_name(std::string_view token) {
  constexpr size_t kNameBytesMax = 63;
  if (token.ends_with('\'') || token.starts_with('$')) return false;
  const std::string_view last = token.substr(token.rfind('.') + 1);
  const auto quotes = std::ranges::count(last, '"');
  return (quotes != 0 && quotes != 2) || last.size() > kNameBytesMax || last.find('\\') != kNone ||
         is_one_of(last, "uescape");
}

bool is_by_key(const std::vector<std::string_view>& tokens) {
  const auto is_order = [](std::string_view one) { return one == "<" || one == ">"; };
  bool out = false;
  auto at = std::ranges::find_if(tokens, [](auto one) { return is_one_of(one, "where"); });
  for (; at != tokens.end(); ++at) {
    if (!at->starts_with('$')) continue;
    const std::string_view next = at + 1 == tokens.end() ? "" : at[1];
    // <> is two tokens, as are <= and >=.
    const bool follows_order = is_order(at[-1]) ? at[-2] != "<" : at[-1] == "=" && is_order(at[-2]);
    if (follows_order || is_order(next)) return false;
    out = true;
  }
  return out && is_one_of(tokens[0], "update delete");
}

using Token = std::vector<std::string_view>::const_iterator;

// The first of these words outside of parentheses.
Token find_clause(Token at, Token end, std::string_view words) {
  for (int depth = 0; at != end && (depth > 0 || !is_one_of(*at, words)); ++at)
    depth += int{*at == "("} - int{*at == ")"};
  return at;
}

}  // namespace

TableUse TableUse::of(std::string_view statement, const Syntax& syntax) {
  const std::vector<std::string_view> tokens = sql_tokens(statement, &syntax);
  TableUse out;
  for (const std::string_view token : tokens) out.names.insert(unqualified_word(token));
  out.has_odd_name = std::ranges::any_of(tokens, is_odd_name);
  out.opaque = out.ends_deferral = begins_with(tokens, "set constraints all immediate");
  if (out.ends_deferral) return out;
  const SessionState::Kind state = syntax.state_left(tokens).kind;
  out.leaves_state = (state != SessionState::Kind::none && state != SessionState::Kind::unseen) ||
                     begins_with(tokens, "set") || begins_with(tokens, "pragma");
  out.can_commit = syntax.inner_commits && state == SessionState::Kind::unseen;
  out.opaque = has_words(
      tokens,
      "@|lastval|currval|last_insert_id|last_insert_rowid|scope_identity|row_count|changes|set_config");
  if (tokens.empty() || !is_one_of(tokens[0], "insert replace update delete merge")) {
    // A query without a table calls a function.
    const auto from = std::ranges::find_if(tokens, [](auto one) { return is_one_of(one, "from"); });
    const bool calls = from == tokens.end() || (tokens.end() - from > 2 && from[2] == "(");
    out.opaque |= calls || !only_reads(statement);
    out.has_result = true;
    return out;
  }
  const auto table = std::ranges::find_if(tokens, [](std::string_view token) {
    return !is_one_of(
        token,
        "insert replace update delete merge into from only or ignore abort fail rollback low_priority high_priority delayed quick [");
  });
  if (table != tokens.end()) out.written = unqualified_word(*table);
  const bool updates = is_one_of(tokens[0], "update");
  const bool lists_columns = is_one_of(tokens[0], "insert") && tokens.end() - table > 2 &&
                             table[1] == "(" && !is_one_of(table[2], "( select with values table");
  const auto end = find_clause(table, tokens.end(), updates ? "where returning" : "returning");
  for (auto at = table; (updates || lists_columns) && at != end; ++at) {
    out.assigned.insert(unqualified_word(*at));
    if (updates && at + 1 != end && at[1].starts_with('='))
      out.sets.emplace(out.written, unqualified_word(*at));
  }
  if (out.sets.empty()) out.sets.emplace(out.written, "");
  // An UPDATE or DELETE of several tables can begin with an alias.
  const bool several = updates
                           ? has_words(tokens, "join|from")
                           : is_one_of(tokens[0], "delete") && !begins_with(tokens, "delete from");
  out.opaque |= several || out.written.empty() || out.written == "top" ||
                sql_statements(statement, &syntax).size() > 1;
  out.by_key = is_by_key(tokens);
  out.has_result = has_words(tokens, "returning|output");
  return out;
}

bool TableUse::meets(const TableUse& other) const {
  return opaque || other.opaque || (!written.empty() && other.names.contains(written)) ||
         (!other.written.empty() && names.contains(other.written));
}

bool TableUse::can_change(std::string_view table, std::string_view column) const {
  return written == unqualified_word(table) &&
         (column.empty() || assigned.empty() || assigned.contains(unqualified_word(column)));
}

bool TableUse::sees(const TableUse& other) const {
  return std::ranges::any_of(other.sets, [this](const auto& one) {
    const auto& [table, column] = one;
    return names.contains(table) &&
           (column.empty() || names.contains(column) || (has_result && names.contains("*")));
  });
}

}  // namespace drom::sql
