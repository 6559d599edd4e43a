#include "sql/sqlserver/sqlserver_text.hpp"

#include <map>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/driver_error.hpp"
#include "sql/route_call.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

constexpr size_t kParametersMax = 2097;  // of 2100, sp_prepexec takes three

bool is_word_part(char c) { return is_word_byte(c, "_$@#"); }

// Removes a word, a quoted text or name, a comment, or one character.
std::string_view take_token(std::string_view& text) {
  size_t end = 1;
  if (is_word_part(text[0])) {
    while (end < text.size() && is_word_part(text[end])) ++end;
  } else if (const Enclosed enclosed = enclosed_at(text, 0, &kSqlserver)) {
    end = enclosed.size;
  }
  const std::string_view out = text.substr(0, end);
  text.remove_prefix(out.size());
  return out;
}

// Whether a parameter between these texts is an operand of a comparison. `word` is the last one.
bool is_operand(std::string_view before, std::string_view word, std::string_view after) {
  const auto is_sign = [](std::string_view sign) { return is_among(sign, {"=", "<", ">", "!"}); };
  before = trim(before, " \t\r\n");
  return is_one_of(word, "between and in") || is_sign(trim(after, " \t\r\n").substr(0, 1)) ||
         (!before.empty() && is_sign(before.substr(before.size() - 1)));
}

}  // namespace

Result<SqlServerText> translate_for_sqlserver(const Command& command, const char* null) {
  SqlServerText out;
  std::map<size_t, size_t> names;
  size_t highest = 0;
  std::string_view before;
  bool in_condition = false;
  for (std::string_view rest = command.sql; !rest.empty();) {
    const std::string_view token = take_token(rest);
    if (token == "?") return refused("the statement has a bare '?'", "write $1, $2, ...", "42000");
    size_t number = 0;
    if (token[0] != '$' || !to_number(token.substr(1), number)) {
      out.sql += token;
      if (!is_word_part(token[0]) && token[0] != '[' && token[0] != '"') continue;
      if (iequals(before, "set"))
        out.sets_options |= !trim(rest, " \t\r\n").starts_with('=') && token[0] != '@';
      out.hides_counts |= iequals(token, "nocount");
      out.changes_database |= iequals(before, "use") && !is_one_of(token, "hint plan");
      if (is_one_of(token, "where on when having")) in_condition = true;
      if (is_one_of(token, "set exec execute")) in_condition = false;
      before = token;
      continue;
    }
    highest = std::max(highest, number == 0 ? SIZE_MAX : number);
    if (highest > command.params.size()) continue;
    // No datetime2 equals the 3.33... ms of a datetime.
    const bool casts = command.params[number - 1].time_detail() == kOldDatetime && in_condition &&
                       is_operand(out.sql, before, rest);
    if (casts) out.sql += "CAST(";
    if (command.params[number - 1].is_null()) {
      out.sql += null;
    } else if (const auto [name, is_new] = names.try_emplace(number, names.size() + 1); is_new) {
      out.sql += '?';
      out.parameters.push_back(number - 1);
    } else {
      out.sql += "@P" + std::to_string(name->second);
    }
    if (casts) out.sql += " AS datetime)";
  }
  if (highest != command.params.size())
    return refused("the statement takes " + std::to_string(highest) + " parameters and got " +
                       std::to_string(command.params.size()),
                   "", "07001");
  if (out.parameters.size() > kParametersMax)
    return refused(
        "the statement has " + std::to_string(out.parameters.size()) +
            " values, and SQL Server takes at most " + std::to_string(kParametersMax),
        "split the list over several statements, or pass it as one JSON text and read it "
        "with OPENJSON",
        "54000");
  // The definition of a procedure, a trigger or a view reaches to the end of its batch.
  if (is_one_of(leading_word(command.sql), "create alter drop"))
    out.hides_counts = false;
  else
    out.sql.append("\n;").append(kStateQuery);
  return out;
}

std::vector<std::string> split_batches(std::string_view script) {
  std::vector<std::string> out(1);
  while (!script.empty()) {
    const std::string_view line = script.substr(0, script.find('\n'));
    const bool begins_line = out.back().empty() || out.back().back() == '\n';
    if (begins_line && iequals(trim(line, " \t\r"), "go")) {
      script.remove_prefix(line.size());
      out.emplace_back();
    } else {
      out.back() += take_token(script);
    }
  }
  std::erase_if(out, [](const std::string& one) { return sql_tokens(one, &kSqlserver).empty(); });
  return out;
}

}  // namespace drom::sql
