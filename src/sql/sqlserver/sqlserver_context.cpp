#include "sql/sqlserver/sqlserver_context.hpp"

#include "base/text.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// A batch can begin with the name of a procedure, without EXEC.
bool is_first_keyword(const std::vector<std::string_view>& tokens) {
  return is_plain_statement(tokens) ||
         is_one_of(
             tokens[0],
             "; { declare set if begin exec execute create alter drop truncate use while commit "
             "rollback grant revoke dbcc waitfor throw");
}

std::string unquoted(std::string_view literal) {
  return literal.size() < 2 ? "" : replace_all(literal.substr(1, literal.size() - 2), "''", "'");
}

void find_in(const std::vector<std::string_view>& tokens, ContextChanges& out) {
  const bool dynamic =
      has_words(tokens, "exec|execute (") || has_words(tokens, "sp_executesql|sys.sp_executesql");
  const auto at = [&](size_t i) { return i < tokens.size() ? tokens[i] : std::string_view(); };
  for (size_t i = 0; i < tokens.size(); ++i) {
    const std::string word = ascii_lower(tokens[i]);
    if (word.starts_with('\'')) {
      if (dynamic) find_in(sql_tokens(unquoted(tokens[i]), &kSqlserver), out);
      continue;
    }
    if (word.find("sp_set_session_context") != kNone) {
      size_t key = i + 1;
      if (at(key) == "@" && iequals(at(key + 1), "key")) key += 3;
      if (iequals(at(key), "n")) ++key;
      if (at(key).starts_with('\'') && at(key + 1) == ",")
        out.keys.insert("N" + std::string(at(key)));
      else
        out.sets_other = true;
    }
    out.sets_other |=
        word.ends_with("sp_setapprole") || (word == "set" && iequals(at(i + 1), "context_info"));
    out.changes_user |= word == "setuser";
    if (word != "exec" && word != "execute" && (word != "call" || tokens[0] != "{")) continue;
    // EXEC @status = name
    const std::string_view called = at(at(i + 1) == "@" && at(i + 3) == "=" ? i + 4 : i + 1);
    const std::string name = ascii_lower(called);
    if (name == "as")
      out.changes_user = true;
    else if (!is_among(name, {"", "(", "@"}) && !name.starts_with("sys.") &&
             !is_one_of(name, "sp_set_session_context sp_executesql sp_getapplock"))
      out.procedures.emplace(called);
  }
}

}  // namespace

void find_context_changes(std::string_view sql, ContextChanges& out) {
  std::vector<std::string_view> tokens = sql_tokens(sql, &kSqlserver);
  if (!is_first_keyword(tokens)) tokens.insert(tokens.begin(), "exec");
  find_in(tokens, out);
}

}  // namespace drom::sql
