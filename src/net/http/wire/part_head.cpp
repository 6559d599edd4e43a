#include "net/http/wire/part_head.hpp"

#include <utility>
#include <vector>

#include "base/base64.hpp"
#include "base/charset.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "drom/model/headers.hpp"
#include "net/http/wire/http_text.hpp"
#include "net/http/wire/request_head.hpp"

namespace drom::http {
namespace {

Error bad_part(std::string_view what) {
  return Error(ErrorKind::data, "the form has a part " + std::string(what));
}

// Takes a text in quotes off the front. Browsers write a quote as %22, others as \".
std::optional<std::string> take_quoted(std::string_view& text) {
  std::string out;
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') {
      text.remove_prefix(i + 1);
      return out;
    }
    if (text.substr(i).starts_with("\\\"")) ++i;
    if (text.substr(i).starts_with("%22")) {
      out += '"';
      i += 2;
    } else {
      out += text[i];
    }
  }
  return std::nullopt;
}

using Parameters = std::vector<std::pair<std::string, std::string>>;

const std::string* find(const Parameters& parameters, std::string_view name) {
  for (const auto& [key, value] : parameters)
    if (iequals(key, name)) return &value;
  return nullptr;
}

// `; name=value; name="value"`. nullopt: malformed, or a name comes twice.
std::optional<Parameters> read_parameters(std::string_view text) {
  Parameters out;
  for (text = trim(text); !text.empty(); text = trim(text)) {
    if (text.front() != ';') return std::nullopt;
    text = trim(text.substr(1));
    if (text.empty()) break;
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    const std::string_view name = trim(text.substr(0, equals));
    if (!is_token(name) || find(out, name)) return std::nullopt;
    text = trim(text.substr(equals + 1));
    std::optional<std::string> value;
    if (text.starts_with('"')) {
      value = take_quoted(text);
    } else {
      const size_t end = std::min(text.find(';'), text.size());
      const std::string_view plain = trim(text.substr(0, end));
      // Some clients leave file names with blanks unquoted.
      if (is_token(plain) || (!plain.empty() && iequals(name, "filename"))) value = plain;
      text.remove_prefix(end);
    }
    if (!value) return std::nullopt;
    out.emplace_back(name, std::move(*value));
  }
  return out;
}

// RFC 8187: UTF-8'en'%C3%9Cber.txt
std::optional<std::string> read_extended(std::string_view value) {
  const size_t charset = value.find('\'');
  const size_t language = value.find('\'', charset + 1);
  if (charset == std::string_view::npos || language == std::string_view::npos) return std::nullopt;
  const std::optional<std::string> bytes = unescape_bytes(value.substr(language + 1), false);
  if (!bytes) return std::nullopt;
  Result<std::string> text = decode_text(*bytes, value.substr(0, charset));
  return text ? std::optional(std::move(*text)) : std::nullopt;
}

// Prefers the extended form (name*); the plain form is a fallback for older readers.
std::optional<std::string> parameter(const Parameters& parameters, const std::string& name) {
  const std::string* const extended = find(parameters, name + "*");
  if (extended)
    if (std::optional<std::string> text = read_extended(*extended)) return text;
  const std::string* const plain = find(parameters, name);
  return plain ? std::optional(*plain) : std::nullopt;
}

// Strips folders, so that the sender cannot choose where a file is stored.
std::string last_segment(const std::string& path) {
  const std::string name = path.substr(path.find_last_of("/\\") + 1);
  return name == "." || name == ".." ? std::string() : name;
}

std::optional<Error> read_disposition(std::string_view value, std::string_view outer,
                                      PartHead& out) {
  const size_t end = std::min(value.find(';'), value.size());
  if (outer.empty() && !iequals(trim(value.substr(0, end)), "form-data"))
    return bad_part("that is no form-data");
  const std::optional<Parameters> parameters = read_parameters(value.substr(end));
  if (!parameters) return bad_part("with a malformed Content-Disposition");
  if (!out.name.empty()) return bad_part("with two names");
  out.name = outer.empty() ? parameter(*parameters, "name").value_or("") : std::string(outer);
  if (const std::optional<std::string> file = parameter(*parameters, "filename"))
    out.file_name = last_segment(*file);
  return std::nullopt;
}

std::optional<Error> read_coding(std::string_view value, PartHead& out) {
  if (iequals(value, "base64"))
    out.coding = PartCoding::base64;
  else if (iequals(value, "quoted-printable"))
    out.coding = PartCoding::quoted_printable;
  else if (!iequals(value, "binary") && !iequals(value, "8bit") && !iequals(value, "7bit"))
    return bad_part("in the unknown Content-Transfer-Encoding '" +
                    std::string(value.substr(0, 40)) + "'");
  return std::nullopt;
}

std::string decode_quoted_printable(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("=\r\n")) {
      i += 2;  // soft line break
      continue;
    }
    const auto byte =
        text[i] == '=' && i + 2 < text.size() ? from_hex(text.substr(i + 1, 2)) : std::nullopt;
    out += byte ? *byte : std::string(1, text[i]);
    if (byte) i += 2;
  }
  return out;
}

}  // namespace

Result<PartHead> read_part_head(std::string_view lines, std::string_view outer) {
  PartHead out;
  while (!lines.empty()) {
    size_t end = std::min(lines.find("\r\n"), lines.size());
    std::string line(lines.substr(0, end));
    lines.remove_prefix(std::min(end + 2, lines.size()));
    while (lines.starts_with(' ') || lines.starts_with('\t')) {  // folded line
      end = std::min(lines.find("\r\n"), lines.size());
      line += lines.substr(0, end);
      lines.remove_prefix(std::min(end + 2, lines.size()));
    }
    const std::optional<Field> field = read_field(line);
    if (!field || has_header_injection(line)) return bad_part("with a malformed head");
    std::optional<Error> wrong;
    if (iequals(field->name, "Content-Disposition"))
      wrong = read_disposition(field->value, outer, out);
    else if (iequals(field->name, "Content-Type"))
      out.content_type = field->value;
    else if (iequals(field->name, "Content-Transfer-Encoding"))
      wrong = read_coding(field->value, out);
    if (wrong) return std::move(*wrong);
  }
  if (out.name.empty()) return bad_part("without a name");
  if (find_invalid_utf8(out.content_type) != std::string::npos)
    return bad_part("with a malformed head");
  return out;
}

Result<std::string> undo(PartCoding coding, std::string_view content) {
  if (coding == PartCoding::none) return std::string(content);
  if (coding == PartCoding::quoted_printable) return decode_quoted_printable(content);
  std::string letters;
  for (const char c : content)
    if (c != '\r' && c != '\n' && c != ' ' && c != '\t') letters += c;
  if (letters.empty()) return letters;
  std::optional<std::string> bytes = decode_base64(letters);
  if (!bytes) return bad_part("that is no base64");
  return std::move(*bytes);
}

}  // namespace drom::http
