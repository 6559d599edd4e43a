// The one place where bytes become text, and text becomes bytes of another character set. Nothing
// is detected, retried or repaired. Names are those of Content-Type and Java. Any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "drom/base/error.hpp"

namespace drom {

inline constexpr const char* kCharsetHint =
    "name the charset, such as windows-1252, in the option `charset` of the source or of "
    "convertBodyTo, or in the Content-Type";

// True for UTF-8 under each of its names, and for its subset US-ASCII: nothing to convert.
bool is_utf8_charset(std::string_view charset);
bool is_known_charset(std::string_view charset);
// What a sender means by a charset in a Content-Type or an XML declaration. As in browsers,
// ISO-8859-1 stands for windows-1252.
std::string_view meant_by_label(std::string_view label);

// The encoding in a leading XML declaration, or "". The result points into `bytes`.
std::string_view declared_charset(std::string_view bytes);
// Makes an XML declaration that names an encoding name this one.
void declare_charset(std::string& text, std::string_view charset);

// The charset of the byte order mark, else `named`, else that of the XML declaration, else UTF-8.
std::string_view text_charset(std::string_view bytes, std::string_view named);
// True for a PDF, and for bytes with a NUL character in their first kilobyte, as each packed format has.
bool is_binary_data(std::string_view bytes, std::string_view charset);
// True if they begin like two ASCII characters in UTF-16, which are valid UTF-8 too.
inline bool looks_like_utf16(std::string_view bytes) {
  return bytes.size() > 3 && !bytes[0] != !bytes[1] && !bytes[0] == !bytes[2] &&
         !bytes[1] == !bytes[3];
}

// The text in text_charset(), without its byte order mark. If that changes a byte, an XML
// declaration then says UTF-8. The result points into `bytes` or `buffer`. Errors are ErrorKind::data and name the line.
Result<std::string_view> decode_text(std::string_view bytes, std::string_view named,
                                     std::string& buffer);
Result<std::string> decode_text(std::string_view bytes, std::string_view named);
// From UTF-8. A character that the set lacks is an error, never a question mark.
Result<std::string> encode_text(std::string_view text, std::string_view charset);

// decode_text() for bytes that arrive in chunks. Any one thread.
class TextDecoder {
 public:
  explicit TextDecoder(std::string named);
  ~TextDecoder();
  // Appends whole characters to `out`, also those before an error, which has no line. An empty
  // chunk is the end.
  Result<void> add(std::string_view chunk, std::string& out);

 private:
  class State;
  std::unique_ptr<State> state_;
};

// A data error that starts with the line of byte `offset`. LF, CRLF and CR each end a line.
Error error_in_line(std::string_view text, size_t offset, const std::string& what,
                    std::string hint);

}  // namespace drom
