#include "admin/cause.hpp"

#include <algorithm>
#include <array>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/value.hpp"

namespace drom::admin {
namespace {

constexpr size_t kCauseMax = 640;

bool is_word_part(char c) { return is_word_byte(c, "-_"); }

bool announces_code(std::string_view word) {
  constexpr std::array kWords{"answered",  "status",     "code",       "HTTP",        "SQLSTATE",
                              "errorCode", "error_code", "statusCode", "status_code", "errno"};
  return std::ranges::any_of(kWords, [&](const char* one) { return iequals(one, word); });
}

// E0412, and the ids of steps such as to3.
bool is_name(std::string_view word, char before) {
  const size_t digits = word.size() - 1 - word.find_last_not_of("0123456789");
  if (word.size() == 5 && word[0] == 'E' && digits == 4) return true;
  return before == '/' && digits <= 2 &&
         word.find_first_of("0123456789-") == word.size() - digits && digits < word.size();
}

// "customer 17 is blocked", but not "12 Main Street".
bool is_sentence(std::string_view text) {
  if (!text.contains(' ')) return false;
  for (size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find_first_of(" .,:", at), text.size());
    const std::string_view word = text.substr(at, end - at);
    const auto is_small = [](char c) {
      return is_word_part(c) && !is_digit(c) && (c < 'A' || c > 'Z');
    };
    if (word.size() > 1 && std::ranges::all_of(word, is_small)) return true;
  }
  return false;
}

// The value of a field that holds a reason: "error":"card_3ds_failed".
bool is_reason(std::string_view value, std::string_view field) {
  constexpr std::array kFields{"error", "reason", "message", "detail", "title"};
  return value.find_first_of(" _") != std::string_view::npos &&
         std::ranges::any_of(kFields, [&](const char* one) { return iequals(one, field); });
}

// The length of the mail address at the start of `text`; 0 for none.
size_t mail_address(std::string_view text) {
  const auto is_part = [](char c) { return is_word_part(c) || c == '.' || c == '+' || c == '@'; };
  const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_part));
  return !word.contains('@') ? 0 : word.size();
}

// The length of a quotation of data at the start of `text`; 0 for none, and for a quoted name, code
// or reason. `previous` is the word before it.
size_t quoted_data(std::string_view text, std::string_view previous) {
  if (text[0] != '\'' && text[0] != '"') return 0;
  const size_t end = text.find(text[0], 1);
  if (end == std::string_view::npos) return 0;
  const std::string_view inside = text.substr(1, end - 1);
  const bool is_data = inside.find_first_of("0123456789@") != std::string_view::npos &&
                       !inside.contains("://") && !is_sentence(inside) &&
                       !announces_code(previous) && !is_reason(inside, previous);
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
    } else if (const size_t address = size > 0 ? mail_address(rest) : 0; address > 0) {
      out += '#';
      size = address;
    } else if (size > 0) {
      const std::string_view word = rest.substr(0, size);
      const bool is_code = announces_code(previous) || (before == '"' && is_reason(word, previous));
      const bool varies = word == key || (std::ranges::any_of(word, is_digit) && !is_code &&
                                          !is_name(word, before));
      out += varies ? "#" : word;
      previous = word;
    } else if (size = is_word_part(before) ? 0 : quoted_data(rest, previous); size > 0) {
      out.append(1, rest[0]).append("#").append(1, rest[0]);
    } else {
      out += rest[size++];
    }
    before = rest[size - 1];
    rest.remove_prefix(size);
  }
  out.resize(utf8_prefix(out, kCauseMax).size());
  return out.empty() ? "no reason is stored" : out;
}

}  // namespace drom::admin
