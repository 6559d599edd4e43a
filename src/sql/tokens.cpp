#include "sql/tokens.hpp"

#include <algorithm>
#include <cctype>

#include "drom/model/headers.hpp"

namespace drom::sql {
namespace {

bool is_name_part(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return std::isalnum(byte) != 0 || c == '_' || byte > 127;
}

size_t end_of(std::string_view text, std::string_view closing, size_t from) {
  const size_t at = text.find(closing, from);
  return at == std::string_view::npos ? text.size() : at + closing.size();
}

size_t token_size(std::string_view text) {
  if (text.starts_with("--")) return end_of(text, "\n", 2);
  if (text.starts_with("/*")) return end_of(text, "*/", 2);
  if (text[0] == '\'') return end_of(text, "'", 1);
  size_t at = 0;
  if (text.starts_with("E'") || text.starts_with("e'")) {
    at = 2;
    while (at < text.size() && (text[at] != '\'' || text.substr(at, 2) == "''"))
      at += text[at] == '\\' || text[at] == '\'' ? 2U : 1U;
    return std::min(at + 1, text.size());
  }
  if (text[0] == '$') {
    at = 1;
    while (at < text.size() && is_name_part(text[at])) ++at;
    return text.substr(at, 1) == "$" ? end_of(text, text.substr(0, at + 1), at + 1) : at;
  }
  while (at < text.size() &&
         (is_name_part(text[at]) || text[at] == '"' || text[at] == '.' || text[at] == '$'))
    at = text[at] == '"' ? end_of(text, "\"", at + 1) : at + 1;
  return std::max<size_t>(at, 1);
}

}  // namespace

std::vector<std::string_view> sql_tokens(std::string_view text) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const std::string_view token = text.substr(0, token_size(text));
    text.remove_prefix(token.size());
    const bool blank = std::isspace(static_cast<unsigned char>(token[0])) != 0;
    if (!blank && !token.starts_with("--") && !token.starts_with("/*")) out.push_back(token);
  }
  return out;
}

std::vector<std::vector<std::string_view>> sql_statements(std::string_view script) {
  std::vector<std::vector<std::string_view>> out(1);
  for (const std::string_view token : sql_tokens(script)) {
    if (token == ";")
      out.emplace_back();
    else
      out.back().push_back(token);
  }
  std::erase_if(out, [](const auto& statement) { return statement.empty(); });
  return out;
}

bool is_one_of(std::string_view token, std::string_view words) {
  while (!words.empty() && !iequals(token, words.substr(0, words.find(' '))))
    words.remove_prefix(end_of(words, " ", 0));
  return !words.empty();
}

bool begins_with(const std::vector<std::string_view>& tokens, std::string_view words) {
  const std::vector<std::string_view> wanted = sql_tokens(words);
  return tokens.size() >= wanted.size() &&
         std::equal(wanted.begin(), wanted.end(), tokens.begin(), iequals);
}

}  // namespace drom::sql
