#include "connectors/file/file_text.hpp"

#include "base/charset.hpp"
#include "base/utf8.hpp"

namespace drom::file {
namespace {

constexpr const char* kEightBit = "windows-1252";  // as browsers read ISO-8859-1

// Western text has only occasional non-ASCII letters. A short binary key or hash can also be free
// of control characters, and must not be transcoded.
bool looks_western(std::string_view bytes) {
  size_t letters = 0;
  size_t signs = 0;
  for (const char c : bytes) {
    const auto code = static_cast<unsigned char>(c);
    if (code >= 0xC0)
      ++letters;
    else if (code >= 0x80)
      ++signs;
  }
  return signs == 0 || 3 * (letters + signs) <= bytes.size();
}

const char* guess(std::string_view bytes) {
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return "UTF-16";
  return looks_western(bytes) ? kEightBit : "";
}

}  // namespace

ReadText read_body(std::string bytes, const std::string& charset) {
  const bool utf8 = charset.empty() && find_invalid_utf8(bytes) == std::string_view::npos;
  const std::string set = !charset.empty() ? charset : utf8 ? "" : guess(bytes);
  ReadText out;
  if (!set.empty()) {
    Result<std::string> letters = decode_text(bytes, set);
    if (letters && (!charset.empty() || is_plain_text(*letters))) {
      if (charset.empty() && set == kEightBit) out.guessed = set;
      const bool same = is_utf8_charset(set) && *letters == bytes;
      out.body = same ? Value(std::move(bytes))
                      : Value(Bytes::received(Bytes(std::move(bytes)), set, std::move(*letters)));
      return out;
    }
    if (!charset.empty()) out.error = std::move(letters.error());
  }
  out.body = Value(Bytes::received(Bytes(std::move(bytes))));
  return out;
}

Result<Bytes> bytes_of(const Value& body, const std::string& charset) {
  const Bytes* const bytes = body.as_bytes();
  if (bytes && (charset.empty() || !body.is_readable())) return *bytes;
  std::string text = body.to_text();
  if (charset.empty()) return Bytes(std::move(text));
  Result<std::string> encoded = encode_text(text, charset);
  if (!encoded) return encoded.error();
  return Bytes(std::move(*encoded));
}

}  // namespace drom::file
