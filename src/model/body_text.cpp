#include "model/body_text.hpp"

namespace drom {

Result<std::string_view> text_to_parse(const Value& value, std::string& buffer) {
  if (value.is_text()) return decode_text(value.raw(), "UTF-8", buffer);
  const Bytes* const bytes = value.as_bytes();
  if (!bytes) return std::string_view(buffer = value.to_text());
  if (bytes->encoded()) return value.letters();
  return decode_text(bytes->view(), bytes->label().value_or(""), buffer);
}

bool is_undecoded_text(const Value& value) {
  if (!needs_decoding(value) || !value.as_bytes()->is_received()) return false;
  const std::string_view bytes = value.raw();
  const std::string_view label = value.as_bytes()->label().value_or("");
  return !is_binary_data(bytes, text_charset(bytes, label)) || looks_like_utf16(bytes);
}

Result<void> check_labelled(const Value& value) {
  if (const List* const list = value.as_list())
    for (const Value& item : *list)
      if (Result<void> fine = check_labelled(item); !fine) return fine;
  if (const Object* const object = value.as_object())
    for (const auto& [name, item] : *object)
      if (Result<void> fine = check_labelled(item); !fine) return fine;
  if (!value.is_bytes() || !value.as_bytes()->label() || !needs_decoding(value)) return {};
  std::string buffer;
  Result<std::string_view> text = text_to_parse(value, buffer);
  if (text) return {};
  text.error().hint += "; if it is no text, write ${base64Encode(...)}";
  return std::move(text.error());
}

Bytes received_text(Bytes bytes, std::string_view charset, std::string_view label) {
  // Unless the label overrules an XML declaration, readers come to UTF-8 by themselves.
  if (is_utf8_charset(charset) && is_utf8_charset(text_charset(bytes.view(), "")))
    return Bytes::labelled(std::move(bytes));
  if (!is_binary_data(bytes.view(), charset))
    if (Result<std::string> text = decode_text(bytes.view(), charset))
      return Bytes::received(std::move(bytes), std::string(label.empty() ? charset : label),
                             std::move(*text));
  return Bytes::labelled(std::move(bytes), charset);
}

}  // namespace drom
