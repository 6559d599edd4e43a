#include "model/typed_body.hpp"

#include <algorithm>
#include <optional>

#include "base/charset.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/model/headers.hpp"
#include "model/body_text.hpp"

namespace drom {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct Parameter {
  size_t begin = 0;  // of its semicolon
  size_t end = 0;
  std::string value;
};

// Skips malformed parameters; the others can still be valid.
std::optional<Parameter> find_parameter(std::string_view type, std::string_view name) {
  for (size_t at = type.find(';'); at != std::string_view::npos;) {
    Parameter out{at, at + 1, {}};
    const size_t stop = std::min(type.find_first_of("=;", at + 1), type.size());
    const bool wanted = iequals(trim(type.substr(at + 1, stop - at - 1), kBlanks), name);
    size_t i = stop;
    if (i < type.size() && type[i] == '=') i = type.find_first_not_of(kBlanks, i + 1);
    if (i < type.size() && type[i] == '"') {
      for (++i; i < type.size() && type[i] != '"'; ++i) {
        if (type[i] == '\\' && i + 1 < type.size()) ++i;
        out.value += type[i];
      }
      if (i >= type.size()) out.value.clear();  // unclosed quote: discard the value
    } else if (i < type.size() && type[i] != ';') {
      out.value = trim(type.substr(i, type.find(';', i) - i), kBlanks);
    }
    at = i < type.size() ? type.find(';', i) : std::string_view::npos;
    out.end = std::min(at, type.size());
    if (wanted) return out;
  }
  return std::nullopt;
}

std::string_view name_of(std::string_view type) {
  return trim(type.substr(0, type.find(';')), kBlanks);
}

bool is_json(std::string_view type) {
  const std::string_view name = name_of(type);
  return name.size() >= 4 && iequals(name.substr(name.size() - 4), "json");
}

bool is_multipart(std::string_view type) { return iequals(type.substr(0, 10), "multipart/"); }

// Receivers assume UTF-8 for these types when no charset is given.
bool is_textual(std::string_view type) {
  const std::string_view name = name_of(type);
  return name.empty() || iequals(name.substr(0, 5), "text/") || is_json(name) ||
         iequals(name, "application/xml") ||
         (name.size() > 4 && iequals(name.substr(name.size() - 4), "+xml"));
}

bool is_wide(const std::string& charset) {
  const Result<std::string> letter = encode_text("a", charset);
  return letter && *letter != "a";
}

void say_utf8(std::string& type) {
  if (const std::optional<Parameter> charset = find_parameter(type, "charset"))
    type.erase(charset->begin, charset->end - charset->begin);
  type += "; charset=utf-8";
}

}  // namespace

std::string type_parameter(std::string_view content_type, std::string_view name) {
  std::optional<Parameter> found = find_parameter(content_type, name);
  return found ? std::move(found->value) : std::string();
}

Value received_body(Bytes bytes, std::string_view content_type) {
  const std::string_view all = bytes.view();
  const std::string label = type_parameter(content_type, "charset");
  // Servers add their default charset to any type.
  const bool textual = is_textual(content_type);
  if (!textual && (label.empty() || is_multipart(content_type) || is_binary_data(all, label)))
    return Bytes::received(std::move(bytes));
  const std::string_view charset = text_charset(all, meant_by_label(label));
  const bool is_utf8 = is_utf8_charset(charset);
  // All charsets that a label can mean agree on ASCII.
  if (is_utf8 ? !textual || content_type.empty() : is_ascii(all) && !is_known_charset(charset))
    return Bytes::received(std::move(bytes));
  // The name of the mark's family stays, so that the bytes are passed on under their own type.
  const bool holds =
      charset == meant_by_label(label) || iequals(label.substr(0, charset.size()), charset);
  Bytes out = received_text(std::move(bytes), charset, holds ? label : "");
  if (textual || !out.encoded() || is_plain_text(out.encoded()->letters)) return out;
  return Bytes::labelled(std::move(out), charset);
}

void read_by_type(Value& body, std::string_view content_type) {
  const Bytes* const bytes = content_type.empty() ? nullptr : body.as_bytes();
  if (bytes && (bytes->is_received() || !type_parameter(content_type, "charset").empty()))
    body = received_body(*bytes, content_type);
}

void fit_utf8(std::string& content_type) {
  const std::string charset = type_parameter(content_type, "charset");
  if (!charset.empty() && !is_utf8_charset(charset)) say_utf8(content_type);
}

std::optional<Value> fit_charset(const Value& body, std::string& content_type) {
  const Bytes::Encoded* const encoded = body.is_bytes() ? body.as_bytes()->encoded() : nullptr;
  if (!encoded && content_type.find('=') == std::string::npos) return std::nullopt;
  const std::string charset = type_parameter(content_type, "charset");
  if (encoded ? iequals(encoded->charset, charset) : charset.empty()) return std::nullopt;
  if (!body.is_readable() || is_multipart(content_type)) return std::nullopt;
  if (charset.empty() && (!is_textual(content_type) || !declared_charset(body.raw()).empty()))
    return std::nullopt;
  if (!charset.empty() && !is_utf8_charset(charset) && !is_json(content_type)) {
    Result<std::string> sent = encode_text(body.letters(), charset);
    if (sent) return Value(Bytes(std::move(*sent)));
  }
  const bool is_right = charset.empty() || iequals(charset, "utf-8") || iequals(charset, "utf8");
  if (!is_right && (!is_ascii(body.letters()) || is_wide(charset))) say_utf8(content_type);
  return encoded ? std::optional(Value(encoded->letters)) : std::nullopt;
}

}  // namespace drom
