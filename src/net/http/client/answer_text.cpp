#include "net/http/client/answer_text.hpp"

#include <algorithm>

#include "base/charset.hpp"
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

// It is only shown, so what does not fit the charset is replaced.
std::string utf8_start(std::string_view bytes, std::string_view type) {
  const std::string label = type_parameter(type, "charset");
  std::string out;
  TextDecoder decoder{std::string(meant_by_label(label))};
  if (!decoder.add(bytes, out)) return valid_utf8(without_byte_order_mark(bytes));
  if (out.empty()) static_cast<void>(decoder.add("", out));  // a last character can be cut off
  return out;
}

bool is_unprintable(unsigned char c) { return (c < ' ' && (c < '\t' || c > '\r')) || c == 0x7f; }

}  // namespace

std::optional<std::string> readable_answer(const Response& response, size_t bytes_max) {
  const std::string bytes = unpacked_start(response, (bytes_max + 1) * kLetterBytesMax);
  std::string text = utf8_start(bytes, response.headers.text("Content-Type"));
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
