#include "formats/csv/reader.hpp"

#include "base/byte_scan.hpp"
#include "base/in_place.hpp"
#include "config/option_value.hpp"

namespace drom::csv {
namespace {

constexpr size_t kFieldsMax = 100'000;  // in one row
constexpr char kEndOfFile = '\x1A';     // Ctrl-Z, as DOS programs write it

}  // namespace

Reader::Reader(const TextWindow& window, const Dialect& dialect)
    : window_(window), text_(window.text), dialect_(dialect) {
  if (!window.last) text_ = text_.substr(0, text_.find_last_of("\r\n") + 1);
  if (window.last && text_.ends_with(kEndOfFile)) text_.remove_suffix(1);
}

Result<bool> Reader::next(List& row) {
  row.clear();
  while (at_ < text_.size() && (text_[at_] == dialect_.comment || at_end_mark() ||
                                (dialect_.skips_empty_lines && at_line_end())))
    skip_line();
  if (at_ == text_.size()) return false;
  row_start_ = at_;
  Result<void> read = read_fields(row);
  // The last line end of the window was quoted or escaped.
  if (at_end() && !window_.last) {
    at_ = row_start_;
    return false;
  }
  if (!read) return std::move(read.error());
  unended_ = at_end();
  skip_line();
  return true;
}

Result<void> Reader::read_fields(List& row) {
  while (true) {
    if (row.size() == kFieldsMax)
      return row_error("the row has more than " + std::to_string(kFieldsMax) + " fields",
                       "rows must end with LF, CRLF or CR");
    if (dialect_.skips_spaces) skip_spaces();
    if (dialect_.trailing_delimiter && !row.empty() && at_line_end()) break;
    if (std::string_view text; take_ordinary(text)) {
      InPlace::text(row.emplace_back(), text, text_.data() + text_.size());
    } else if (at_ < text_.size() && text_[at_] == dialect_.quote) {
      Result<Value> field = quoted_field();
      if (!field) return field.error();
      row.push_back(std::move(*field));
    } else {
      row.push_back(plain_field());
    }
    if (at_line_end()) break;
    at_ += dialect_.delimiter.size();
  }
  return {};
}

Error Reader::row_error(const std::string& what, std::string hint) const {
  return window_.error(row_start_, what, std::move(hint));
}

bool Reader::at_line_end() const {
  return at_ == text_.size() || text_[at_] == '\n' || text_[at_] == '\r';
}

bool Reader::at_end_mark() const {
  return text_[at_] == kEndOfFile && text_.find_first_of("\r\n", at_) == at_ + 1;
}

bool Reader::at_field_end() const {
  return at_line_end() ||
         (text_[at_] == dialect_.delimiter.front() &&
          (dialect_.delimiter.size() == 1 || text_.substr(at_).starts_with(dialect_.delimiter)));
}

void Reader::skip_line() {
  while (!at_line_end()) ++at_;
  if (at_ < text_.size()) at_ += text_.substr(at_).starts_with("\r\n") ? 2U : 1U;
}

void Reader::skip_spaces() {
  while (!at_field_end() && (text_[at_] == ' ' || text_[at_] == '\t')) ++at_;
}

// False if no escape sequence starts here. An unknown one, such as \N, is plain text.
bool Reader::take_escaped(std::string& out) {
  if (text_[at_] != dialect_.escape || at_ + 1 == text_.size()) return false;
  const char c = text_[at_ + 1];
  const size_t control = std::string_view("nrtbf\n\r\t").find(c);
  const bool special = c == dialect_.escape || c == dialect_.quote || c == dialect_.comment ||
                       c == dialect_.delimiter.front();
  if (!special && control == std::string_view::npos) return false;
  out += special ? c : "\n\r\t\b\f\n\r\t"[control];
  at_ += 2;
  return true;
}

// The usual field is a part of the text. False if it needs more care.
bool Reader::take_ordinary(std::string_view& out) {
  if (at_ == text_.size()) return false;
  const size_t start = at_;
  const char* const end = text_.data() + text_.size();
  const bool quoted = text_[at_] == dialect_.quote;
  const char* const begin = text_.data() + at_ + (quoted ? 1 : 0);
  const auto sign = static_cast<signed char>(quoted ? text_[at_] : dialect_.delimiter.front());
  const auto escape = static_cast<signed char>(dialect_.escape.value_or('\n'));
  const char* const stop = find_byte(begin, end, [sign, escape](auto b) {
    return (b == sign) | (b == escape) | (b == '\n') | (b == '\r');
  });
  out = {begin, stop};
  if (quoted && (stop == end || *stop != text_[at_] || dialect_.escape == *stop)) return false;
  at_ = static_cast<size_t>(stop - text_.data()) + (quoted ? 1 : 0);
  if (dialect_.trims || (dialect_.skips_spaces && !quoted)) out = trimmed(out);
  if (out.empty()) out = {begin, begin};  // trimmed() can point nowhere
  const bool is_doubled = quoted && at_ < text_.size() && text_[at_] == *stop;
  if (!is_doubled && at_field_end() && out != dialect_.null_text) return true;
  at_ = start;
  return false;
}

Result<Value> Reader::quoted_field() {
  const auto quote = static_cast<signed char>(text_[at_]);
  const auto escape = static_cast<signed char>(dialect_.escape.value_or(text_[at_]));
  const auto is_special = [quote, escape](auto b) { return (b == quote) | (b == escape); };
  const size_t start = at_++;
  std::string out;
  while (true) {
    const char* const begin = text_.data() + at_;
    const std::string_view run(begin, find_byte(begin, text_.data() + text_.size(), is_special));
    out += run;
    at_ += run.size();
    if (at_ == text_.size())
      return window_.error(
          start, "a quoted field is not closed",
          "check whether the text is complete; quoteDisabled reads quotes as text");
    if (take_escaped(out)) continue;
    const char c = text_[at_++];
    if (c == dialect_.quote) {
      if (at_ == text_.size() || text_[at_] != c) break;
      ++at_;
    }
    out += c;
  }
  skip_spaces();
  if (!at_field_end())
    return window_.error(start, "a quoted field has text behind its closing quote",
                         "double a quote inside of a field, and check that the delimiter is " +
                             in_quotes(dialect_.delimiter));
  if (dialect_.trims) out = std::string(trimmed(out));
  // These modes tell a text from null by its quotes.
  const bool is_text =
      dialect_.quoting == Quoting::all_non_null || dialect_.quoting == Quoting::non_numeric;
  return !is_text && out == dialect_.null_text ? Value() : Value(std::move(out));
}

Value Reader::plain_field() {
  const size_t start = at_;
  while (!at_field_end() && text_[at_] != dialect_.escape) ++at_;
  std::string out(text_.substr(start, at_ - start));
  while (!at_field_end())
    if (!take_escaped(out)) out += text_[at_++];
  const bool has_escapes = out.size() != at_ - start;
  if (dialect_.trims || dialect_.skips_spaces) out = std::string(trimmed(out));
  return !has_escapes && out == dialect_.null_text ? Value() : Value(std::move(out));
}

}  // namespace drom::csv
