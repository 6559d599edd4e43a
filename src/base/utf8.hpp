// UTF-8, by libunistring. Pure functions; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace drom {

// Offset of the first invalid byte, or npos. Overlong forms and surrogates are invalid.
size_t find_invalid_utf8(std::string_view text);
// With U+FFFD for each invalid byte. It is for what people read, never for data.
std::string valid_utf8(std::string_view text);
void append_utf8(std::string& out, uint32_t code);
// Removes the first character of a text that is not empty. An invalid byte gives U+FFFD.
uint32_t take_character(std::string_view& text);
std::u16string to_utf16(std::string_view text);

bool is_ascii(std::string_view text);
// True for continuation bytes.
constexpr bool is_utf8_tail(char c) { return (static_cast<unsigned char>(c) & 0xC0U) == 0x80U; }
// At most `bytes_max` bytes, cut between two characters.
constexpr std::string_view utf8_prefix(std::string_view text, size_t bytes_max) {
  while (bytes_max > 0 && bytes_max < text.size() && is_utf8_tail(text[bytes_max])) --bytes_max;
  return text.substr(0, bytes_max);
}
// A text of more than `bytes_max` bytes is cut to `bytes_kept`, and gets "...".
inline std::string abbreviated(std::string_view text, size_t bytes_max, size_t bytes_kept) {
  return text.size() <= bytes_max ? std::string(text)
                                  : std::string(utf8_prefix(text, bytes_kept)) + "...";
}
size_t count_characters(std::string_view text);
// The offset of character number `n`, counted from 0, or the size of the text.
size_t character_offset(std::string_view text, size_t n);
// Valid UTF-8 without control characters other than white space.
bool is_plain_text(std::string_view text);

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
// Windows editors prepend the mark; it is not part of the text.
constexpr std::string_view without_byte_order_mark(std::string_view text) {
  return text.starts_with(kByteOrderMark) ? text.substr(kByteOrderMark.size()) : text;
}

}  // namespace drom
