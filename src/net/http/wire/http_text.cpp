#include "net/http/wire/http_text.hpp"

#include <algorithm>
#include <array>
#include <format>
#include <sstream>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "base/to_number.hpp"
#include "base/utf8.hpp"
#include "drom/base/json.hpp"
#include "drom/model/headers.hpp"

namespace drom::http {
namespace {

constexpr std::array<std::string_view, 7> kMethods{"GET",    "HEAD",  "POST",   "PUT",
                                                   "DELETE", "PATCH", "OPTIONS"};

// Cuts the next element off a comma separated list.
std::string_view next_element(std::string_view& list) {
  const std::string_view element = take_field(list, ',');
  return trim(element);
}

std::string_view without_parameters(std::string_view type) {
  return trim(type.substr(0, type.find(';')));
}

// One pattern ("text/*", "*/*", "application/json") against one type.
bool type_matches(std::string_view pattern, std::string_view type) {
  if (pattern == "*/*" || pattern == "*") return true;
  if (pattern.ends_with("/*"))
    return type.size() >= pattern.size() - 1 &&
           iequals(type.substr(0, pattern.size() - 1), pattern.substr(0, pattern.size() - 1));
  // "application/*+json"
  if (const size_t star = pattern.find("*+"); star != std::string_view::npos) {
    const std::string_view suffix = pattern.substr(star + 1);
    return type.size() > pattern.size() - 1 &&
           iequals(type.substr(0, star), pattern.substr(0, star)) &&
           iequals(type.substr(type.size() - suffix.size()), suffix);
  }
  return iequals(pattern, type);
}

std::optional<int64_t> digits(std::string_view text) {
  int64_t out = 0;
  if (!to_number(text, out) || out < 0) return std::nullopt;
  return out;
}

bool is_visible_ascii(std::string_view text) {
  for (const unsigned char c : text)
    if ((c < ' ' && c != '\t') || c >= 0x7f) return false;
  return true;
}

bool append_line(std::string& out, std::string_view name, std::string_view value) {
  if (has_header_injection(value)) return false;
  out.append(name).append(": ").append(value).append("\r\n");
  return true;
}

}  // namespace

Method parse_method(std::string_view name) {
  for (size_t i = 0; i < kMethods.size(); ++i)
    if (kMethods[i] == name) return static_cast<Method>(i);
  return Method::unknown;
}

std::string_view to_string(Method method) {
  const auto i = static_cast<size_t>(method);
  return i < kMethods.size() ? kMethods[i] : std::string_view("UNKNOWN");
}

MethodSet MethodSet::all() {
  MethodSet out;
  for (size_t i = 0; i < kMethods.size(); ++i) out.add(static_cast<Method>(i));
  return out;
}

std::string MethodSet::text() const {
  std::string out;
  for (size_t i = 0; i < kMethods.size(); ++i) {
    if (!has(static_cast<Method>(i))) continue;
    if (!out.empty()) out += ", ";
    out += kMethods[i];
  }
  return out;
}

std::string_view reason_phrase(int status) {
  switch (status) {
    case 200: return "OK";
    case 201: return "Created";
    case 202: return "Accepted";
    case 203: return "Non-Authoritative Information";
    case 204: return "No Content";
    case 205: return "Reset Content";
    case 206: return "Partial Content";
    case 300: return "Multiple Choices";
    case 301: return "Moved Permanently";
    case 302: return "Found";
    case 303: return "See Other";
    case 304: return "Not Modified";
    case 307: return "Temporary Redirect";
    case 308: return "Permanent Redirect";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 402: return "Payment Required";
    case 403: return "Forbidden";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 406: return "Not Acceptable";
    case 408: return "Request Timeout";
    case 409: return "Conflict";
    case 410: return "Gone";
    case 411: return "Length Required";
    case 412: return "Precondition Failed";
    case 413: return "Content Too Large";
    case 414: return "URI Too Long";
    case 415: return "Unsupported Media Type";
    case 416: return "Range Not Satisfiable";
    case 417: return "Expectation Failed";
    case 422: return "Unprocessable Content";
    case 423: return "Locked";
    case 428: return "Precondition Required";
    case 429: return "Too Many Requests";
    case 431: return "Request Header Fields Too Large";
    case 500: return "Internal Server Error";
    case 501: return "Not Implemented";
    case 502: return "Bad Gateway";
    case 503: return "Service Unavailable";
    case 504: return "Gateway Timeout";
    case 505: return "HTTP Version Not Supported";
    case 507: return "Insufficient Storage";
    default: return "Unknown";
  }
}

std::optional<std::string> unescape_bytes(std::string_view text, bool plus_is_space) {
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    char c = text[i];
    if (c == '%') {
      const int byte = percent_byte(text, i);
      if (byte < 0) return std::nullopt;
      c = static_cast<char>(byte);
      i += 2;
    } else if (c == '+' && plus_is_space) {
      c = ' ';
    }
    out += c;
  }
  return out;
}

std::optional<std::string> unescape(std::string_view text, bool plus_is_space) {
  std::optional<std::string> out = unescape_bytes(text, plus_is_space);
  if (out && find_invalid_utf8(*out) != std::string_view::npos) out.reset();
  return out;
}

std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space) {
  std::optional<std::string> out = unescape(text, plus_is_space);
  if (out && has_header_injection(*out)) out.reset();
  return out;
}

std::string encode_query(std::string_view text) { return percent_encode(text, "-._~/:@!$'()*,;?"); }

std::string encode_path(std::string_view text) {
  constexpr std::string_view kKept = "-._~/:@!$'()*,;&=+";
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t mark = std::min(text.find('%', at), text.size());
    out += percent_encode(text.substr(at, mark - at), kKept);
    if (mark < text.size()) out += percent_byte(text, mark) < 0 ? "%25" : "%";
    at = mark + 1;
  }
  return out;
}

bool media_type_matches(std::string_view types, std::string_view content_type) {
  const std::string_view type = without_parameters(content_type);
  while (!types.empty())
    if (type_matches(without_parameters(next_element(types)), type)) return true;
  return false;
}

bool is_transport_header(std::string_view name) {
  for (const std::string_view own :
       {"Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authenticate", "Proxy-Authorization",
        "TE", "Trailer", "Transfer-Encoding", "Upgrade", "HTTP2-Settings", "Host", "Content-Length",
        "Date", "Expect"})
    if (iequals(name, own)) return true;
  return false;
}

bool is_token(std::string_view text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](char c) { return is_letter_or_digit(c, "!#$%&'*+-.^_`|~"); });
}

bool append_header(std::string& out, std::string_view name, const Value& value) {
  if (!is_token(name)) return false;
  if (value.is_null()) return true;
  if (const List* list = value.as_list()) {
    bool good = true;
    for (const Value& element : *list)
      good = (element.is_list() ? append_line(out, name, element.to_text())
                                : append_header(out, name, element)) &&
             good;
    return good;
  }
  if (value.is_readable()) return append_line(out, name, value.letters());
  if (value.is_bytes()) {
    if (is_visible_ascii(value.raw())) return append_line(out, name, value.raw());
    const std::string quoted = to_json(value);  // base64 in quotes
    return append_line(out, name, std::string_view(quoted).substr(1, quoted.size() - 2));
  }
  return append_line(out, name, value.to_text());
}

std::string http_date(WallTime time) {
  return std::format("{:%a, %d %b %Y %T} GMT", std::chrono::floor<std::chrono::seconds>(time));
}

// Only the form that senders must use. The day of the week is not checked.
std::optional<WallTime> parse_http_date(std::string_view text) {
  if (text.size() != 29) return std::nullopt;
  std::istringstream in{std::string(text.substr(5))};
  in.imbue(std::locale::classic());
  std::chrono::sys_seconds out;
  return in >> std::chrono::parse("%d %b %Y %T GMT", out) ? std::optional<WallTime>(out)
                                                          : std::nullopt;
}

std::optional<milliseconds> parse_retry_after(std::string_view text, WallTime now) {
  constexpr milliseconds kMax = std::chrono::hours(24);
  text = trim(text);
  if (const auto seconds = digits(text)) {
    if (*seconds > 86'400) return kMax;
    return milliseconds(*seconds * 1000);
  }
  const auto date = parse_http_date(text);
  if (!date) return std::nullopt;
  const auto wait = std::chrono::ceil<milliseconds>(*date - now);
  return std::clamp(wait, milliseconds(0), kMax);
}

WireBody to_wire_body(Value body) {
  switch (body.kind()) {
    case Value::Kind::null: return {Value(), ""};
    case Value::Kind::text: return {std::move(body), kTextType};
    case Value::Kind::bytes: return {std::move(body), "application/octet-stream"};
    case Value::Kind::list:
    case Value::Kind::object: return {Value(to_json(body)), "application/json"};
    default: return {Value(body.to_text()), kTextType};
  }
}

}  // namespace drom::http
