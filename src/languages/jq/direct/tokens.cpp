#include "languages/jq/direct/tokens.hpp"

#include <algorithm>
#include <charconv>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "expr/scan.hpp"

namespace drom::jq::direct {
namespace {

constexpr std::string_view kDigits = "0123456789";

// libjq 1.6 takes `.e1` and `.e-1` for numbers.
bool looks_like_exponent(std::string_view text) {
  if (!text.starts_with('e') && !text.starts_with('E')) return false;
  const size_t digit = text.substr(1).starts_with('+') || text.substr(1).starts_with('-') ? 2 : 1;
  return digit < text.size() && is_digit(text[digit]) &&
         std::min(text.find_first_not_of(kDigits, digit), text.size()) >= name_size(text);
}

}  // namespace

size_t name_size(std::string_view text) {
  if (text.empty() || is_digit(text[0])) return 0;
  return std::ranges::find_if_not(text, [](char c) { return c == '_' || is_letter_or_digit(c); }) -
         text.begin();
}

bool is_keyword(std::string_view word) {
  static constexpr std::string_view kKeywords[] = {
      "as",  "def", "if",      "then",  "elif",  "else",  "end",    "and",     "or",    "reduce",
      "try", "ENV", "foreach", "catch", "label", "break", "import", "include", "module"};
  return word.starts_with("__") || std::ranges::find(kKeywords, word) != std::end(kKeywords);
}

void Tokens::skip_blanks() {
  while (true) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\n"), rest_.size()));
    if (!rest_.starts_with('#')) return;
    // Whether a backslash or a carriage return ends a comment depends on the version.
    rest_.remove_prefix(std::min(rest_.find_first_of("\n\r\\"), rest_.size()));
  }
}

void Tokens::cut(Kind kind, size_t skip, size_t size) {
  kind_ = size == 0 ? Kind::declined : kind;
  text_ = rest_.substr(skip, size);
  rest_.remove_prefix(skip + size);
}

void Tokens::cut_number() {
  const auto digits_end = [&](size_t from) {
    return std::min(rest_.find_first_not_of(kDigits, from), rest_.size());
  };
  size_t size = digits_end(0);
  if (rest_.substr(size).starts_with('.') && digits_end(size + 1) > size + 1)
    size = digits_end(size + 1);
  cut(Kind::number, 0, size);
  constexpr size_t kSizeMax = 15;
  if (size > kSizeMax || rest_.starts_with('.') || name_size(rest_) > 0) decline();
}

std::string_view Tokens::next() {
  const std::string_view left = text_;
  if (kind_ == Kind::declined) return left;
  skip_blanks();
  if (rest_.empty()) {
    kind_ = Kind::end;
    return left;
  }
  const char first = rest_[0];
  const std::string_view tail = rest_.substr(1);
  const size_t name = name_size(tail);
  if (is_digit(first)) {
    cut_number();
  } else if (name_size(rest_) > 0) {
    cut(Kind::word, 0, name_size(rest_));
  } else if (first == '$') {
    cut(Kind::variable, 1, name);
  } else if (first == '@') {
    cut(Kind::format, 0, name + 1);
  } else if (first == '.' && name > 0) {
    cut(looks_like_exponent(tail) ? Kind::declined : Kind::field, 1, name);
  } else {
    size_t size = 1;
    for (const std::string_view symbol :
         {"..", "//", "==", "!=", "<=", ">=", "|=", "+=", "-=", "*=", "/=", "%=", "//=", "?//"})
      if (rest_.starts_with(symbol)) size = symbol.size();
    cut(Kind::symbol, 0, size);
    if (text_ == ".." && (rest_.starts_with('.') || name_size(rest_) > 0)) decline();
  }
  return left;
}

bool Tokens::take(std::string_view wanted) {
  if (!is(wanted)) return false;
  next();
  return true;
}

void Tokens::read_escape(std::string& out) {
  constexpr std::string_view kLetters = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  if (const size_t at = rest_.empty() ? kLetters.size() : kLetters.find(rest_[0]);
      at < kLetters.size()) {
    out += kMeanings[at];
    return rest_.remove_prefix(1);
  }
  constexpr size_t kSize = 5;
  uint32_t code = 0;
  if (rest_.size() < kSize || rest_[0] != 'u' ||
      std::from_chars(&rest_[1], rest_.data() + kSize, code, 16).ptr != rest_.data() + kSize ||
      (code >= 0xD800 && code <= 0xDFFF))
    return decline();
  append_utf8(out, code);
  rest_.remove_prefix(kSize);
}

bool Tokens::read_letters(std::string& out) {
  while (kind_ != Kind::declined) {
    const size_t size = rest_.find_first_of("\"\\");
    if (size == std::string_view::npos) break;
    out += rest_.substr(0, size);
    const bool closes = rest_[size] == '"';
    rest_.remove_prefix(size + 1);
    if (closes || rest_.starts_with('(')) {
      rest_.remove_prefix(closes ? 0 : 1);
      next();
      return !closes;
    }
    read_escape(out);
  }
  decline();
  return false;
}

}  // namespace drom::jq::direct
