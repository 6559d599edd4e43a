#include "admin/cause.hpp"

#include <algorithm>
#include <array>

#include "base/utf8.hpp"
#include "drom/base/value.hpp"

namespace drom::admin {
namespace {

constexpr size_t kCauseMax = 240;

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_word_part(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_' ||
         static_cast<unsigned char>(c) >= 0x80U;
}

bool announces_code(std::string_view word) {
  constexpr std::array kWords{"answered", "status", "code", "HTTP", "SQLSTATE"};
  return std::ranges::any_of(kWords, [&](const char* one) { return iequals(one, word); });
}

// E0412, and the ids of steps such as to3.
bool is_name(std::string_view word, char before) {
  const size_t digits = word.size() - 1 - word.find_last_not_of("0123456789");
  if (word.size() == 5 && word[0] == 'E' && digits == 4) return true;
  return before == '/' && digits <= 2 &&
         word.find_first_of("0123456789-") == word.size() - digits && digits < word.size();
}

// The length of a quotation of data at the start of `text`; 0 for none, and for a quoted name.
size_t quoted_data(std::string_view text) {
  if (text[0] != '\'' && text[0] != '"') return 0;
  const size_t end = text.find(text[0], 1);
  if (end == std::string_view::npos) return 0;
  const std::string_view inside = text.substr(1, end - 1);
  const bool is_data = inside.find_first_of("0123456789@") != std::string_view::npos &&
                       inside.find("://") == std::string_view::npos;
  return is_data ? end + 1 : 0;
}

}  // namespace

std::string cause_of(std::string_view error, std::string_view key) {
  std::string_view rest = error.substr(0, error.find_first_of("\r\n"));
  std::string out;
  std::string_view previous;
  char before = ' ';
  while (!rest.empty() && out.size() < kCauseMax) {
    size_t size = static_cast<size_t>(std::ranges::find_if_not(rest, is_word_part) - rest.begin());
    if (out.ends_with("://")) {
      size = std::max<size_t>(1, std::min(rest.find_first_of("/? "), rest.size()));
      out += rest.substr(0, size);
    } else if (size > 0) {
      const std::string_view word = rest.substr(0, size);
      const bool varies = word == key || (std::ranges::any_of(word, is_digit) &&
                                          !announces_code(previous) && !is_name(word, before));
      out += varies ? "#" : word;
      previous = word;
    } else if (size = is_word_part(before) ? 0 : quoted_data(rest); size > 0) {
      out.append(1, rest[0]).append("#").append(1, rest[0]);
    } else {
      out += rest[size++];
    }
    before = rest[size - 1];
    rest.remove_prefix(size);
  }
  size_t end = std::min(out.size(), kCauseMax);
  while (end < out.size() && end > 0 && is_utf8_tail(out[end])) --end;
  return end == 0 ? "no reason is stored" : out.substr(0, end);
}

}  // namespace drom::admin
