#include "connectors/smtp/mime.hpp"

#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"
#include "files/media_type.hpp"
#include "model/typed_body.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::smtp {
namespace {

// A line has at most 998 characters (RFC 5322, 2.1.1), and an encoded one 76 (RFC 2045, 2047).
constexpr size_t kPlainSubjectMax = 900;
constexpr size_t kNameBytesMax = 255;
constexpr size_t kWordBytes = 39;
constexpr size_t kBase64LineBytes = 57;
constexpr size_t kQuotedColumns = 73;
constexpr size_t kAddressBytesMax = 254;

bool is_high(char c) { return static_cast<unsigned char>(c) >= 0x80; }
bool is_control(char c) { return !is_high(c) && (c < ' ' || c == '\x7f'); }

std::string one_line(std::string_view text) {
  std::string out = valid_utf8(text);
  std::ranges::replace_if(out, is_control, ' ');
  return std::string(trim(out));
}

// A reader would decode text that looks like an encoded word.
bool needs_encoding(std::string_view text) {
  return std::ranges::any_of(text, is_high) || text.find("=?") != kNone;
}

std::string encoded_word(std::string_view text) {
  return "=?utf-8?B?" + encode_base64(text) + "?=";
}

std::string quoted_text(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) out.append(c == '"' || c == '\\' ? 1 : 0, '\\') += c;
  return out + '"';
}

std::string subject_field(std::string_view subject) {
  const std::string line = one_line(subject);
  if (!needs_encoding(line) && line.size() <= kPlainSubjectMax) return "Subject: " + line + "\r\n";
  std::string out = "Subject:";
  for (std::string_view rest = line; !rest.empty();) {
    const std::string_view piece = utf8_prefix(rest, kWordBytes);
    out.append(" ").append(encoded_word(piece)).append("\r\n");
    rest.remove_prefix(piece.size());
  }
  return out;
}

// A name is one encoded word of any length, since some readers put a blank between two words.
std::string address_field(const std::string& field, const Mailboxes& mailboxes) {
  const auto text_of = [](const Mailbox& one) {
    const std::string name(utf8_prefix(one_line(one.name), kNameBytesMax));
    if (name.empty()) return one.address;
    return (needs_encoding(name) ? encoded_word(name) : quoted_text(name)) + " <" + one.address +
           ">";
  };
  return mailboxes.empty() ? "" : field + ": " + separated(mailboxes, ",\r\n ", text_of) + "\r\n";
}

// Quoted-printable (RFC 2045, 6.7).
std::string text_part(std::string_view text, const std::string& type) {
  std::string out = "Content-Type: " + type +
                    "; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n";
  size_t column = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const char next = at + 1 < text.size() ? text[at + 1] : '\n';
    if (c == '\r' || c == '\n') {
      if (c == '\r' && next == '\n') ++at;
      out += "\r\n";
      column = 0;
      continue;
    }
    if (column >= kQuotedColumns) {
      out += "=\r\n";
      column = 0;
    }
    const bool escaped = is_high(c) || is_control(c) || c == '=' || (c == '.' && column == 0) ||
                         (c == ' ' && (next == '\r' || next == '\n'));
    if (escaped)
      append_percent(out, c);
    else
      out += c;
    if (escaped) out[out.size() - 3] = '=';
    column += escaped ? 3 : 1;
  }
  return column == 0 ? out : out + "=\r\n";
}

// Bytes are sent as they are, so a text file keeps its charset.
std::string charset_of(const AttachedFile& file, const std::string& major) {
  const Bytes* const bytes = file.content.as_bytes();
  if (!bytes && major == "text") return "utf-8";
  std::string named = type_parameter(file.type, "charset");
  if (!named.empty() || major != "text") return named;
  if (bytes->encoded()) return bytes->encoded()->charset;
  return is_plain_text(bytes->view()) ? "utf-8" : "";
}

// Parts of the types multipart and message cannot be in base64.
std::string file_type(const AttachedFile& file, std::string_view name) {
  std::string_view rest = file.type.empty() ? file::media_type(name) : file.type;
  const std::string major = ascii_lower(trim(take_field(rest, '/')));
  const std::string minor(trim(take_field(rest, ';')));
  if (!http::is_token(major) || !http::is_token(minor) || file.type.size() > kNameBytesMax ||
      is_among(major, {"multipart", "message"}))
    return "application/octet-stream";
  const std::string charset = charset_of(file, major);
  return major + "/" + minor + (http::is_token(charset) ? "; charset=" + charset : "");
}

// Some readers take the name only from Content-Type.
std::string file_part(const AttachedFile& file) {
  const std::string path = one_line(file.name);
  const std::string_view name =
      utf8_prefix(std::string_view(path).substr(path.find_last_of("/\\") + 1), kNameBytesMax);
  const std::string value = needs_encoding(name)
                                ? "*=utf-8''" + percent_encode(name, "-._")  // RFC 2231
                                : "=" + quoted_text(name);
  std::string out = "Content-Type: " + file_type(file, name) + ";\r\n name" + value +
                    "\r\nContent-Transfer-Encoding: base64\r\n"
                    "Content-Disposition: attachment;\r\n filename" +
                    value + "\r\n\r\n";
  const Value content = http::to_wire_body(file.content).body;
  for (size_t at = 0; at < content.raw().size(); at += kBase64LineBytes)
    out.append(encode_base64(content.raw().substr(at, kBase64LineBytes))).append("\r\n");
  return out;
}

// Neither encoding can produce the "=_" of the boundary.
std::string multipart(const std::string& kind, std::vector<std::string> parts) {
  if (parts.size() == 1) return std::move(parts.front());
  const std::string boundary = "=_" + kind;
  std::string out = "Content-Type: multipart/" + kind + "; boundary=\"" + boundary + "\"\r\n";
  for (const std::string& part : parts)
    out.append("\r\n--").append(boundary).append("\r\n").append(part);
  out.append("\r\n--").append(boundary).append("--\r\n");
  return out;
}

bool is_dotted(std::string_view text, std::string_view signs) {
  const auto fits = [signs](char c) { return is_word_byte(c, signs); };
  return std::ranges::all_of(fields_of(text, '.'), [&](std::string_view label) {
    return !label.empty() && std::ranges::all_of(label, fits);
  });
}

}  // namespace

bool is_address(std::string_view text) {
  if (text.size() > kAddressBytesMax || text.find("=?") != kNone || !is_plain_text(text))
    return false;
  const std::string_view local = take_field(text, '@');
  return is_dotted(local, "!#$%&'*+-/=?^_`{|}~") && is_dotted(text, "-_");
}

std::string message_id(const Mail& mail) {
  const std::string& sender = mail.from.front().address;
  return "<" + percent_encode(mail.id, "-_/") + "@" + mail.id_scope + "." +
         percent_encode(sender.substr(sender.find('@') + 1), "-_.") + ">";
}

std::string write_mail(const Mail& mail) {
  std::vector<std::string> texts;
  if (!mail.alternative.empty()) texts.push_back(text_part(mail.alternative, "text/plain"));
  texts.push_back(text_part(mail.text, mail.text_type));
  std::vector<std::string> parts{multipart("alternative", std::move(texts))};
  for (const AttachedFile& file : mail.files) parts.push_back(file_part(file));
  std::string date = http::http_date(mail.date);
  date.replace(date.rfind(' '), kNone, " +0000");
  return "Date: " + date + "\r\nMessage-ID: " + message_id(mail) + "\r\n" +
         address_field("From", mail.from) + address_field("Reply-To", mail.reply_to) +
         address_field("To", mail.to) + address_field("Cc", mail.cc) + subject_field(mail.subject) +
         "MIME-Version: 1.0\r\n" + multipart("mixed", std::move(parts));
}

}  // namespace drom::smtp
