#include "sql/tokens.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "drom/model/headers.hpp"

namespace drom::sql {
namespace {

size_t end_of(std::string_view text, std::string_view closing, size_t from) {
  const size_t at = text.find(closing, from);
  return at == std::string_view::npos ? text.size() : at + closing.size();
}

// A word or a dotted name, with the quotes in it; else one character.
size_t word_size(std::string_view text, size_t begin, const Syntax* syntax) {
  size_t at = begin;
  while (at < text.size()) {
    const Enclosed enclosed = enclosed_at(text, at, syntax);
    if (enclosed.kind == Enclosed::Kind::name)
      at += enclosed.size;
    else if (!enclosed && (is_word_byte(text[at]) || text[at] == '.' || text[at] == '$'))
      ++at;
    else if (enclosed.kind == Enclosed::Kind::text &&
             is_one_of(text.substr(begin, at - begin), "e"))
      return at + enclosed.size - begin;
    else
      break;
  }
  return std::max<size_t>(at - begin, 1);
}

}  // namespace

std::vector<std::string_view> sql_tokens(std::string_view text, const Syntax* syntax) {
  std::vector<std::string_view> out;
  for (size_t at = 0, size = 0; at < text.size(); at += size) {
    const Enclosed enclosed = enclosed_at(text, at, syntax);
    size = enclosed && enclosed.kind != Enclosed::Kind::name ? enclosed.size
                                                             : word_size(text, at, syntax);
    const bool blank = std::isspace(static_cast<unsigned char>(text[at])) != 0;
    if (!blank && enclosed.kind != Enclosed::Kind::comment) out.push_back(text.substr(at, size));
  }
  return out;
}

std::vector<std::vector<std::string_view>> sql_statements(std::string_view script,
                                                          const Syntax* syntax) {
  std::vector<std::vector<std::string_view>> out(1);
  for (const std::string_view token : sql_tokens(script, syntax)) {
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

bool has_words(const std::vector<std::string_view>& tokens, std::string_view words) {
  const std::vector<std::string_view> wanted = fields_of(words, ' ');
  return !std::ranges::search(tokens, wanted, [](std::string_view token, std::string_view choices) {
            return std::ranges::any_of(fields_of(choices, '|'),
                                       [&](std::string_view one) { return iequals(token, one); });
          }).empty();
}

bool is_plain_statement(const std::vector<std::string_view>& tokens) {
  return tokens.empty() ||
         is_one_of(tokens[0], "( select insert update delete merge replace with values table show");
}

}  // namespace drom::sql
