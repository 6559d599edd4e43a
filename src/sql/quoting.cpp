#include "sql/quoting.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom::sql {
namespace {

using EnclosedKind = Enclosed::Kind;

size_t size_through(std::string_view text, std::string_view closing, size_t from) {
  const size_t at = text.find(closing, from);
  return at == std::string_view::npos ? text.size() : at + closing.size();
}

// A doubled `closing` stands for itself.
size_t quoted_size(std::string_view text, char closing, bool backslashes) {
  for (size_t at = 1; at < text.size(); ++at) {
    const bool doubled = text[at] == closing && at + 1 < text.size() && text[at + 1] == closing;
    if (doubled || (backslashes && text[at] == '\\'))
      ++at;
    else if (text[at] == closing)
      return at + 1;
  }
  return text.size();
}

size_t nested_comment_size(std::string_view text) {
  size_t at = 2;
  for (int depth = 1; depth > 0 && at < text.size();) {
    const int step = text.substr(at, 2) == "/*" ? 1 : text.substr(at, 2) == "*/" ? -1 : 0;
    depth += step;
    at += step == 0 ? 1 : 2;
  }
  return at;
}

size_t comment_size(std::string_view text, const Syntax* syntax) {
  const bool hashes = syntax && syntax->hash_comments;
  if (text.starts_with("--") &&
      (!hashes || text.size() == 2 || static_cast<unsigned char>(text[2]) <= ' '))
    return size_through(text, "\n", 2);
  if (hashes && text.starts_with('#')) return size_through(text, "\n", 1);
  if (!text.starts_with("/*")) return 0;
  if (syntax && syntax->code_comments && (text.starts_with("/*!") || text.starts_with("/*M!")))
    return 0;
  return syntax && syntax->nested_comments ? nested_comment_size(text)
                                           : size_through(text, "*/", 2);
}

// $tag$ ... $tag$
size_t dollar_quoted_size(std::string_view text) {
  if (text.size() > 1 && std::isdigit(static_cast<unsigned char>(text[1])) != 0) return 0;
  size_t at = 1;
  while (at < text.size() && is_word_byte(text[at])) ++at;
  return text.substr(at, 1) == "$" ? size_through(text, text.substr(0, at + 1), at + 1) : 0;
}

}  // namespace

Enclosed enclosed_at(std::string_view sql, size_t at, const Syntax* syntax) {
  const std::string_view rest = sql.substr(at);
  const auto follows_word = [&](size_t from) {
    return from > 0 && (is_word_byte(sql[from - 1]) || sql[from - 1] == '$');
  };
  const bool tagged = !syntax || syntax->tagged_texts;
  const char c = rest[0];
  if (c == '\'' || (c == '"' && syntax && syntax->quote != '"')) {
    const bool prefixed =
        tagged && at > 0 && (sql[at - 1] == 'E' || sql[at - 1] == 'e') && !follows_word(at - 1);
    return {EnclosedKind::text,
            quoted_size(rest, c, prefixed || (syntax && syntax->backslash_escapes))};
  }
  if (c == '"' || c == '`') return {EnclosedKind::name, quoted_size(rest, c, false)};
  if (c == '[' && syntax && syntax->bracket_names)
    return {EnclosedKind::name, quoted_size(rest, ']', false)};
  if (c == '$' && tagged && !follows_word(at))
    if (const size_t size = dollar_quoted_size(rest); size > 0) return {EnclosedKind::text, size};
  const size_t size = comment_size(rest, syntax);
  return {size > 0 ? EnclosedKind::comment : EnclosedKind::none, size};
}

}  // namespace drom::sql
