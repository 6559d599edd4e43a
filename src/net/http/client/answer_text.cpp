#include "net/http/client/answer_text.hpp"

#include <algorithm>

#include "base/charset.hpp"
#include "base/stated_charset.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "model/typed_body.hpp"
#include "net/http/wire/content_coding.hpp"

namespace drom::http {
namespace {

constexpr size_t kLetterBytesMax = 4;
// The decoder drops the piece that passes its limit.
constexpr size_t kUnpackedSpareBytes = 64 * 1024;
constexpr size_t kLettersPerControlMin = 32;  // random bytes have one control in ten

// A body that is not what its coding says is taken as it is.
std::string unpacked_start(const Response& response, size_t bytes_max) {
  const std::string_view body = response.body;
  const size_t limit = bytes_max + kUnpackedSpareBytes;
  ContentDecoder decoder(response.headers.text("Content-Encoding"), {.bytes_max = limit});
  std::string out;
  if (decoder.feed(body.substr(0, limit), out) != Decoded::ok && out.empty())
    out = body.substr(0, bytes_max);
  out.resize(std::min(out.size(), bytes_max));
  return out;
}

// Drops a last character that is cut off.
std::optional<std::string> decoded_start(std::string_view bytes, std::string_view charset) {
  for (size_t cut = 0; cut < std::min(kLetterBytesMax, bytes.size()); ++cut)
    if (Result<std::string> text = decode_text(bytes.substr(0, bytes.size() - cut), charset))
      return std::move(*text);
  return std::nullopt;
}

// Servers often name a wrong charset, so it yields to what reads as UTF-8.
std::string utf8_start(std::string_view bytes, std::string_view type, size_t bytes_max) {
  const std::string_view valid = bytes.substr(0, find_invalid_utf8(bytes));
  const bool nearly_all = bytes.size() - valid.size() < kLetterBytesMax;
  if (is_plain_text(bytes) || (nearly_all && has_utf8_letters(valid)))
    return std::string(without_byte_order_mark(valid));
  std::string charset(marked_charset(bytes));
  if (charset.empty()) charset = type_parameter(type, "charset");
  if (charset.empty()) charset = declared_charset(bytes);
  const bool western = iequals(charset, "ISO-8859-1") || iequals(charset, "latin1");
  if (!charset.empty() && !western && !is_utf8_charset(charset))
    if (std::optional<std::string> text = decoded_start(bytes, charset)) return std::move(*text);
  if (nearly_all && bytes.size() >= bytes_max) return std::string(valid);  // cut in a character
  if (has_utf8_letters(bytes)) return valid_utf8(bytes);
  // Windows calls this Latin-1 too. It has five gaps, and Latin-1 has none.
  Result<std::string> text = decode_text(bytes, "windows-1252");
  if (!text) text = decode_text(bytes, "ISO-8859-1");
  return text ? std::move(*text) : valid_utf8(bytes);
}

bool is_unprintable(unsigned char c) { return (c < ' ' && (c < '\t' || c > '\r')) || c == 0x7f; }

}  // namespace

std::optional<std::string> readable_answer(const Response& response, size_t bytes_max) {
  const std::string bytes = unpacked_start(response, (bytes_max + 1) * kLetterBytesMax);
  std::string text = utf8_start(bytes, response.headers.text("Content-Type"), bytes_max);
  text.resize(utf8_prefix(text, bytes_max).size());
  while (text.ends_with('\0')) text.pop_back();  // as a C program sends its buffer
  const auto colour_codes = std::ranges::count(text, '\x1b');
  const auto controls = std::ranges::count_if(text, is_unprintable) - colour_codes;
  if (static_cast<size_t>(controls) * kLettersPerControlMin > count_characters(text))
    return std::nullopt;
  std::ranges::replace_if(text, is_unprintable, ' ');
  return text;
}

std::string answer_text(const Response& response, size_t bytes_max) {
  if (std::optional<std::string> text = readable_answer(response, bytes_max))
    return std::move(*text);
  return std::string(utf8_prefix("(binary data)", bytes_max));
}

}  // namespace drom::http
