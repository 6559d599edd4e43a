// A value as UTF-8 text, for formats and languages that parse it. Pure functions; any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/charset.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/base/value.hpp"

namespace drom {

// The text without a byte order mark; it points into `value` or `buffer`. Bytes pass decode_text().
Result<std::string_view> text_to_parse(const Value& value, std::string& buffer);

// True for bytes whose letters() are not their text. Only text_to_parse() has that, if there is one.
inline bool needs_decoding(const Value& value) {
  const Bytes* const bytes = value.as_bytes();
  return bytes && !bytes->encoded() &&
         (!bytes->label().value_or("").empty() || find_invalid_utf8(bytes->view()) != kNone ||
          (bytes->is_received() && looks_like_utf16(bytes->view())));
}
// The same, but not for binary data, which can be compared and cut as it is.
bool is_undecoded_text(const Value& value);
// For formats that write bytes in base64: an error if the bytes are said to be a text, and are none.
Result<void> check_labelled(const Value& value);

// Received bytes that are said to be a text in `charset`, which is a result of text_charset(). They
// are passed on as they are. `label` is the name under which they have come.
Bytes received_text(Bytes bytes, std::string_view charset, std::string_view label = {});

// What must be a text, as the name of a file. If it is none, it can only be passed on.
inline Value text_or_undecoded(std::string_view data) {
  if (find_invalid_utf8(data) == kNone) return data;
  return Bytes::labelled(Bytes(std::string(data)));
}

// A header or a key, which names no charset. Nothing is lost either way.
template <class Text>
Value text_or_bytes(Text&& data) {
  if (find_invalid_utf8(data) == kNone) return Value(std::forward<Text>(data));
  return Value(Bytes(std::string(std::forward<Text>(data))));
}

}  // namespace drom
