// Cuts a jq program into tokens, one ahead of the parser.
#pragma once

#include <string>
#include <string_view>

namespace drom::jq::direct {

class Tokens {
 public:
  // `declined`: a mistake, or something that the versions of libjq read differently. It stays.
  enum class Kind : uint8_t { end, declined, symbol, word, field, variable, format, number };

  explicit Tokens(std::string_view text) : rest_(text), text_(text.substr(0, 0)) { next(); }

  Kind kind() const { return kind_; }
  // A field has no dot, and a variable no dollar.
  std::string_view text() const { return text_; }
  bool is(std::string_view wanted) const {
    return (kind_ == Kind::symbol || kind_ == Kind::word) && text_ == wanted;
  }
  std::string_view from_here() const { return {text_.begin(), rest_.end()}; }
  // True if a quote follows the token directly.
  bool touches_quote() const { return rest_.starts_with('"'); }

  // Returns the text of the token that it leaves.
  std::string_view next();
  bool take(std::string_view wanted);
  void expect(std::string_view wanted) {
    if (!take(wanted)) decline();
  }
  void decline() { kind_ = Kind::declined; }

  // At the quote that opens a string, or the parenthesis that ends an interpolation: reads the
  // letters that follow. True if an interpolation ends them.
  bool read_letters(std::string& out);

 private:
  void skip_blanks();
  void cut(Kind kind, size_t skip, size_t size);
  void cut_number();
  void read_escape(std::string& out);

  std::string_view rest_, text_;
  Kind kind_ = Kind::end;
};

// Of the name at the start of `text`.
size_t name_size(std::string_view text);
bool is_keyword(std::string_view word);

}  // namespace drom::jq::direct
