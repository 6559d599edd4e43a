// Small tools that read and write ASCII text. Pure; independent of the locale.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace drom {

inline constexpr size_t kNone = std::string_view::npos;

inline std::string_view trim(std::string_view text, std::string_view blanks) {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}
// Without spaces and tabs at both ends.
inline std::string_view trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

// Removes and returns the text before the first `sign`, and removes that too.
inline std::string_view take_field(std::string_view& text, char sign) {
  const std::string_view out = text.substr(0, text.find(sign));
  text.remove_prefix(std::min(text.size(), out.size() + 1));
  return out;
}

// One more than the signs, so some can be empty.
template <class Text = std::string_view>
std::vector<Text> fields_of(std::string_view text, char sign) {
  std::vector<Text> out(static_cast<size_t>(std::ranges::count(text, sign)) + 1);
  for (Text& field : out) field = take_field(text, sign);
  return out;
}

// "a, b, c". Empty texts at the beginning get no separator.
template <class Range, class TextOf = std::identity>
std::string separated(const Range& range, std::string_view separator = ", ", TextOf text_of = {}) {
  std::string out;
  for (const auto& one : range)
    out.append(out.empty() ? "" : separator).append(std::invoke(text_of, one));
  return out;
}

// "1 item", "2 items".
template <class Number>
std::string counted(Number count, std::string_view noun) {
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

// FNV-1a, which is the same in each process and release.
constexpr uint64_t fnv1a(std::string_view text, uint64_t seed = 0) {
  uint64_t hash = 0xcbf29ce484222325 ^ seed;
  for (const char c : text) hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return hash;
}

inline bool is_among(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// The case of ASCII letters, whatever the program's locale: in a Turkish one, std::tolower('I') is not 'i'.
constexpr char small_letter(int c) {
  return static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}
constexpr char capital_letter(int c) {
  return static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
}
std::string ascii_lower(std::string_view text);
std::string ascii_upper(std::string_view text);
bool has_prefix_ignoring_case(std::string_view text, std::string_view prefix);

// What `to` brings in is not searched. An empty `from` is never found.
std::string replace_all(std::string_view text, std::string_view from, std::string_view to);
// Each run of `blanks` becomes one space, or nothing at the ends.
std::string with_single_spaces(std::string_view text, std::string_view blanks);
// At least so many digits.
std::string zero_padded(uint64_t number, size_t digits);

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr bool is_ascii_letter(char c) { return (c | ' ') >= 'a' && (c | ' ') <= 'z'; }
constexpr bool is_letter_or_digit(char c, std::string_view or_one_of = {}) {
  return is_ascii_letter(c) || is_digit(c) || or_one_of.contains(c);
}
// Each byte of a character beyond ASCII counts as a letter.
constexpr bool is_word_byte(char c, std::string_view or_one_of = "_") {
  return (c & 0x80) != 0 || is_letter_or_digit(c, or_one_of);
}
// -1 for any other character.
inline int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// Quoted where a shell needs it.
inline std::string shell_word(std::string_view text) {
  constexpr std::string_view kSafe =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=.,:/@";
  if (!text.empty() && text.find_first_not_of(kSafe) == std::string_view::npos)
    return std::string(text);
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

}  // namespace drom
