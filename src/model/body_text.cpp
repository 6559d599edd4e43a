#include "model/body_text.hpp"

#include "base/charset.hpp"
#include "base/stated_charset.hpp"
#include "base/utf8.hpp"

namespace drom {
namespace {

constexpr const char* kCharsetHint =
    "name its charset, such as windows-1252 or UTF-16LE: in the option `charset` of the source or "
    "of convertBodyTo, or in the Content-Type";

// ASCII letters in UTF-16 have a zero in every second byte.
bool looks_like_utf16(std::string_view bytes) {
  return bytes.size() >= 4 && ((!bytes[0] && !bytes[2]) || (!bytes[1] && !bytes[3]));
}

}  // namespace

Result<std::string_view> text_to_parse(const Value& value, std::string& buffer) {
  if (!value.is_text() && !value.is_bytes()) return std::string_view(buffer = value.to_text());
  const std::string_view text = without_byte_order_mark(value.letters());
  // The declaration of a text that is decoded already no longer applies.
  const bool is_raw = value.is_bytes() && !value.as_bytes()->encoded();
  const std::string_view charset = is_raw ? stated_charset(value.raw()) : marked_charset(text);
  if (!charset.empty() && !is_utf8_charset(charset)) {
    Result<std::string> decoded = decode_text(text, charset);
    if (!decoded) return Error(ErrorKind::data, decoded.error().what, kCharsetHint);
    return std::string_view(buffer = std::move(*decoded));
  }
  if (value.is_bytes() && looks_like_utf16(text))
    return error_in_line(text, 0, "the text looks like UTF-16 without a byte order mark",
                         kCharsetHint);
  const size_t bad = find_invalid_utf8(text);
  if (bad == std::string_view::npos) return text;
  return error_in_line(text, bad, "the text is not UTF-8", kCharsetHint);
}

Error error_in_line(std::string_view text, size_t offset, const std::string& what,
                    std::string hint) {
  size_t line = 1;
  for (size_t i = 0; i < offset && i < text.size(); ++i)
    if (text[i] == '\n' || (text[i] == '\r' && !text.substr(i).starts_with("\r\n"))) ++line;
  return Error(ErrorKind::data, "line " + std::to_string(line) + ": " + what, std::move(hint));
}

}  // namespace drom
