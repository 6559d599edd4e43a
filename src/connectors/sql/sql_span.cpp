#include "connectors/sql/sql_span.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cctype>

namespace drom::sqlc {
namespace {

bool is_name_part(char c) {
  return is_word(c) || c == '.' || c == '"' || c == '`' || c == '$' || (c & 0x80) != 0;
}

// The first name outside of parentheses that follows the word `before`; any first word for "".
std::string name_after(std::string_view text, std::string_view before) {
  bool next = before.empty();
  int depth = 0;
  for (size_t at = 0; at < text.size();) {
    size_t end = at;
    while (end < text.size() && is_name_part(text[end])) ++end;
    std::string word(text.substr(at, end - at));
    if (text[at] == '(' && next) return "";
    if (text[at] == '(') ++depth;
    if (text[at] == ')') --depth;
    at = std::max(end, at + 1);
    if (word.empty() || depth > 0) continue;
    const auto is = [&](std::string_view other) { return iequals(word, other); };
    constexpr std::string_view kModifiers[] = {"only",  "or",   "ignore",   "replace",
                                               "abort", "fail", "rollback", "low_priority"};
    if (next && (before.empty() || std::ranges::none_of(kModifiers, is))) {
      std::erase_if(word, [](char c) { return c == '"' || c == '`'; });
      return word;
    }
    next = next || is(before);
  }
  return "";
}

std::string table_of(std::string_view text, std::string_view operation) {
  if (operation == "SELECT" || operation == "DELETE") return name_after(text, "from");
  if (operation == "INSERT" || operation == "REPLACE" || operation == "MERGE")
    return name_after(text, "into");
  return operation == "UPDATE" ? name_after(text, "update") : "";
}

}  // namespace

SpanFacts statement_facts(const SqlText& text, const std::string& data_source) {
  const std::string shown = without_literals(text);
  std::string operation = name_after(shown, "");
  for (char& c : operation) c = capital_letter(c);
  const std::string table = table_of(shown, operation);
  const std::string system = sql::Syntax::of(text.dialect).telemetry_name();
  SpanFacts out{operation.empty() ? system : operation, SpanKind::client};
  if (!table.empty()) out.name += " " + table;
  out.attributes.set("db.system.name", Value(system));
  if (!operation.empty()) out.attributes.set("db.operation.name", operation);
  if (!table.empty()) out.attributes.set("db.collection.name", table);
  out.attributes.set("db.query.summary", out.name);
  out.attributes.set("db.query.text", shown);
  out.attributes.set("drom.data_source", data_source);
  return out;
}

}  // namespace drom::sqlc
