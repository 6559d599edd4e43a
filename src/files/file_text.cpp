#include "files/file_text.hpp"

#include "model/body_text.hpp"

namespace drom::file {

ReadText read_body(std::string bytes, const std::string& charset) {
  const std::string set(text_charset(bytes, charset));
  if (is_binary_data(bytes, set) && is_utf8_charset(set) && !looks_like_utf16(bytes))
    return {Bytes::received(Bytes(std::move(bytes))), {}};
  ReadText out{received_text(Bytes(std::move(bytes)), set), {}};
  if (charset.empty() || is_binary_data(out.body.raw(), set)) return out;
  std::string buffer;
  const Result<std::string_view> text = text_to_parse(out.body, buffer);
  if (!text) out.error = text.error();
  if (!text || !is_utf8_charset(set)) return out;
  out.body = *text == out.body.raw()
                 ? Value(*text)
                 : Value(Bytes::received(*out.body.as_bytes(), set, std::string(*text)));
  return out;
}

Result<Bytes> bytes_of(const Value& body, const std::string& charset) {
  const Bytes* const bytes = body.as_bytes();
  if (bytes && (charset.empty() || !bytes->is_received())) return *bytes;
  if (bytes && !bytes->encoded() && !is_undecoded_text(body) &&
      is_binary_data(bytes->view(), bytes->label().value_or("")))
    return *bytes;
  std::string buffer;
  const Result<std::string_view> read = bytes ? text_to_parse(body, buffer) : std::string_view();
  if (!read) return read.error();
  std::string text = bytes ? std::string(*read) : body.to_text();
  if (charset.empty()) {
    const std::string_view declared = declared_charset(text);
    if (is_utf8_charset(declared) || !is_known_charset(declared)) return Bytes(std::move(text));
    Result<std::string> encoded = encode_text(text, declared);
    if (encoded) return Bytes(std::move(*encoded));
    return Error(ErrorKind::data, "by its XML declaration: " + encoded.error().what,
                 "declare UTF-8, or set `charset`");
  }
  Result<std::string> encoded = encode_text(text, charset);
  if (!encoded) return encoded.error();
  return Bytes(std::move(*encoded));
}

}  // namespace drom::file
