#include "config/secrets.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <cstdint>

namespace drom {
namespace {

bool is_name_char(char c) { return is_letter_or_digit(c, "-_."); }

bool is_placeholder(std::string_view text) {
  return text.starts_with("{{") || text.starts_with("${") || text.starts_with("#");
}

void mask(std::string& text, size_t begin, size_t end) {
  for (size_t i = begin; i < end; ++i) text[i] = '*';
}

size_t skip_blanks(std::string_view text, size_t at) {
  while (at < text.size() && (text[at] == ' ' || text[at] == '\t')) ++at;
  return at;
}

// The end of a value in a query: RAW(...) may hold an `&`.
size_t query_value_end(std::string_view text, size_t at) {
  if (text.substr(at).starts_with("RAW(")) {
    for (size_t end = text.find(')', at); end != std::string_view::npos;
         end = text.find(')', end + 1))
      if (end + 1 == text.size() || text.substr(end + 1).find_first_of("&\"'\n") == 0)
        return end + 1;
  }
  return std::min(text.find_first_of("& \t\n\"'", at), text.size());
}

// The end of a value in a connection string of ADO.NET, JDBC or libpq; npos if it is none. Between
// quotes or braces, the closing sign is doubled.
size_t setting_end(std::string_view text, size_t name, size_t at) {
  const std::string_view value = text.substr(at);
  if (value.substr(0, 1).find_first_of("'\"{") == 0 && !is_placeholder(value)) {
    const std::string ends{value[0] == '{' ? '}' : value[0], '\n'};
    size_t end = value.find_first_of(ends, 1);
    while (end < value.size() - 1 && value[end] == ends[0] && value[end + 1] == ends[0])
      end = value.find_first_of(ends, end + 2);
    if (end != value.npos && value[end] == ends[0]) return at + end + 1;
    if (value[0] == '{') return at + std::min(end, value.size());
  }
  const std::string_view before = text.substr(0, name);
  if (!before.ends_with(';') && !before.ends_with("; ")) return text.npos;
  return std::min(text.find_first_of(";\"\n", at), text.size());
}

// The value after `name=` or `name: `; both ends equal when there is none.
std::pair<size_t, size_t> value_range(std::string_view text, size_t name, size_t after_name) {
  size_t at = after_name;
  if (at < text.size() && (text[at] == '"' || text[at] == '\'')) ++at;  // a quoted name
  at = skip_blanks(text, at);
  if (at >= text.size()) return {0, 0};
  if (text[at] == '=') {
    const size_t begin = skip_blanks(text, at + 1);
    const size_t end = setting_end(text, name, begin);
    return {begin, end != text.npos ? end : query_value_end(text, begin)};
  }
  // In YAML and JSON a comma may belong to the secret, so mask the rest of the line.
  if (text[at] != ':' || (at + 1 < text.size() && text[at + 1] == '/')) return {0, 0};
  const size_t begin = skip_blanks(text, at + 1);
  size_t end = std::min(text.find('\n', begin), text.size());
  return {begin, end};
}

// Whether the name at `at` is in the query of https://host/x?a=b&name=c.
bool in_web_query(std::string_view text, size_t at) {
  if (at == 0 || (text[at - 1] != '?' && text[at - 1] != '&')) return false;
  const size_t before = text.find_last_of(" \t\n\"'", at);
  const size_t begin = before == std::string_view::npos ? 0 : before + 1;
  return text.substr(begin, at - begin).find("://") != std::string_view::npos;
}

// A value that only stands for one: `...`, NAME, <name>, true.
bool is_sample(std::string_view value) {
  value = value.substr(0, value.find_last_not_of(",.;)`") + 1);
  return value.starts_with('<') || value == "true" || value == "false" ||
         value.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == std::string_view::npos;
}

enum class Text : uint8_t { data, tokenize, hint };

// The range of the secret that follows the name text[at, end); empty if there is none.
std::pair<size_t, size_t> secret_after(std::string_view text, size_t at, size_t end, Text kind) {
  auto [from, to] = value_range(text, at, end);
  const std::string_view value = text.substr(from, to - from);
  const size_t quote = value.starts_with('"') || value.starts_with('\'') ? 1 : 0;
  if (value.empty() || is_placeholder(value.substr(quote))) return {};
  const std::string_view before = text.substr(0, at);
  const size_t open = before.find_last_of("{} \n\"&=");
  const bool opened = open != std::string_view::npos && before.substr(0, open + 1).ends_with("{{");
  const size_t close = opened ? text.substr(0, to).find("}}", open) : std::string_view::npos;
  if (close != std::string_view::npos && close >= from) {
    // Inside a placeholder only a default can be a secret, and {{secret:name}} has none yet.
    const bool function = text.substr(at, end - at) == "secret" && at - open <= 2;
    if (function || text.substr(from, close - from) == "default") return {};
    return {from, std::min(to, close)};
  }
  // "bean 'tokens': it has no url" is a sentence, {'token': 'x'} is data.
  const bool subject = text.substr(end).starts_with("': ") && quote == 0 && at > 2 &&
                       before.ends_with(" '") && is_name_char(text[at - 3]);
  if (subject) return {};
  if (kind != Text::hint) return {from, to};
  const bool in_data = before.ends_with('?') || before.ends_with('&') || before.ends_with('"');
  const bool assigned = text[end] == '=' && value.find('/') == std::string_view::npos;
  if (is_sample(value) || !(in_data || assigned)) return {};
  return {from, to};
}

void mask_named(std::string& text, Text kind) {
  bool in_tokenize = kind == Text::tokenize;
  for (size_t at = 0; at < text.size();) {
    if (!is_name_char(text[at])) {
      if (text[at] == '}' && !text.substr(at + 1, 1).starts_with('"')) in_tokenize = false;
      ++at;
      continue;
    }
    size_t end = at;
    while (end < text.size() && is_name_char(text[end])) ++end;
    const std::string_view name = std::string_view(text).substr(at, end - at);
    const std::string_view behind = std::string_view(text).substr(end);
    if (name == "tokenize" && behind.starts_with(": {")) in_tokenize = true;
    const bool separator = in_tokenize && behind.starts_with(':') &&
                           (name == "token" || name == "endToken" || name == "includeTokens");
    if (!separator &&
        (is_secret_name(name) || (is_secret_parameter(name) && in_web_query(text, at)))) {
      const auto [from, to] = secret_after(text, at, end, kind);
      mask(text, from, to);
      end = std::max(end, to);
    }
    at = end;
  }
}

// These keep the time for a long text linear.
constexpr size_t kLoginMax = 8192;
constexpr size_t kBareLoginMax = 256;

// The first or last of `sign` or its escaped form within text[begin, end); npos if there is none.
size_t find_sign(std::string_view text, size_t begin, size_t end, char sign,
                 std::string_view escaped, bool last) {
  const std::string_view part = text.substr(begin, end - begin);
  size_t at = last ? part.rfind(sign) : part.find(sign);
  if (at == std::string_view::npos) at = last ? part.rfind(escaped) : part.find(escaped);
  return at == std::string_view::npos ? at : begin + at;
}

// svc:p:a@ss@host: the password reaches from the first colon to the last @ of the authority.
// Without a colon, all before the @ can be a token. Without a scheme too, it can be for mail.
void mask_login(std::string& text, size_t begin, bool has_scheme) {
  const char* const ends = has_scheme ? "/?# \t\n\"'" : "/?#& \t\n\"'";
  const std::string_view rest =
      std::string_view(text).substr(begin, has_scheme ? kLoginMax : kBareLoginMax);
  std::string_view authority = rest.substr(0, rest.find_first_of(ends));
  // What is no port behind a colon begins a password that has a `/`, `?` or `#`.
  const std::string_view port = authority.substr(std::min(authority.rfind(':'), authority.size()));
  if (has_scheme && authority.find_first_of("@[{;") == std::string_view::npos &&
      port.find_first_not_of(":0123456789") != std::string_view::npos)
    authority = rest.substr(0, rest.find_first_of(" \t\n\"'"));
  const size_t end = begin + authority.size();
  const size_t sign = find_sign(text, begin, end, '@', "%40", true);
  if (sign == std::string::npos) return;
  const size_t colon = find_sign(text, begin, sign, ':', "%3A", false);
  if (!has_scheme && colon == std::string::npos) return;
  const size_t from = colon == std::string::npos ? begin : colon + (text[colon] == ':' ? 1 : 3);
  if (!is_placeholder(std::string_view(text).substr(from))) mask(text, from, sign);
}

// TOKEN@host:4222 and scheme:user:password@host:4222, which the port tells from an address for mail.
void mask_before_port(std::string& text, size_t sign) {
  size_t port = sign + 1;
  while (port < text.size() && is_name_char(text[port])) ++port;
  if (port == sign + 1 || text[port] != ':' || text[port + 1] < '0' || text[port + 1] > '9') return;
  size_t from = sign - std::min(sign, kBareLoginMax);
  from += std::string_view(text).substr(from, sign - from).find_last_of("/=,& \t\n\"'") + 1;
  for (int names = 0; names < 2 && text.find(':', from) < sign; ++names)
    from = text.find(':', from) + 1;
  if (!is_placeholder(std::string_view(text).substr(from))) mask(text, from, sign);
}

void mask_userinfo(std::string& text) {
  if (text.find('@') == std::string::npos && text.find("%40") == std::string::npos) return;
  for (const std::string_view before : {"//", "%2F%2F"})
    for (size_t at = text.find(before); at != std::string::npos; at = text.find(before, at + 2))
      mask_login(text, at + before.size(), true);
  for (size_t at = text.find('='); at != std::string::npos; at = text.find('=', at + 1))
    mask_login(text, at + 1, false);
  for (size_t at = text.find('@'); at != std::string::npos; at = text.find('@', at + 1))
    mask_before_port(text, at);
}

}  // namespace

bool is_secret_name(std::string_view name) {
  std::string text = ascii_lower(name);
  std::erase_if(text, [](char c) { return c == '-' || c == '_' || c == '.' || c == ' '; });
  // The language name tokenize is not a secret.
  for (const std::string_view harmless : {"tokenize", "tokenizer"})
    if (text == harmless) return false;
  if (text.ends_with("credentialsprovider")) return false;  // a switch, or the name of a bean
  if (text == "sig") return true;  // shared access signatures; too common as a substring
  for (const std::string_view word :
       {"authorization", "connectionstring", "cookie", "password", "passwd", "pwd", "passphrase",
        "token", "secret", "apikey", "credential", "privatekey", "accesskey", "signature", "keypem",
        "oauthbearerconfig", "authuserinfo", "jaasconfig"})
    if (text.find(word) != std::string::npos) return true;
  return false;
}

bool is_secret_parameter(std::string_view name) { return name == "key" || is_secret_name(name); }

std::string mask_secrets(std::string_view text) { return mask_secrets(text, {}); }

std::string mask_url(std::string url) {
  const size_t host = url.find("://"), sign = url.rfind('@');
  const size_t colon = host == std::string::npos ? host : url.find_first_of(":/?[", host + 3);
  if (sign != std::string::npos && colon < sign && url[colon] == ':') {
    const char behind = url[url.find_first_not_of("0123456789", colon + 1)];
    const bool is_port =
        url[colon + 1] != behind && (behind == '/' || behind == '?' || behind == ',');
    if (!is_port) mask(url, colon + 1, sign);
  }
  return mask_secrets(url);
}

std::string mask_path_token(std::string url) {
  constexpr size_t kTokenMin = 20, kShown = 4;  // enough to tell receivers apart
  const size_t begin = url.rfind('/') + 1;
  const std::string_view last = std::string_view(url).substr(begin);
  const bool in_path = begin > url.find("//") + 2;
  if (in_path && last.size() >= kTokenMin && last.find_first_of("0123456789") != last.npos)
    mask(url, begin + kShown, url.size());
  return url;
}

std::string mask_hint(std::string_view hint) {
  std::string out(hint);
  mask_userinfo(out);
  mask_named(out, Text::hint);
  return out;
}

std::string mask_secrets(std::string_view line, std::string_view parent) {
  std::string out(line);
  const size_t item = out.find_first_not_of(' ');
  if (item != std::string::npos && out.compare(item, 2, "- ") == 0 && parent == "credentials")
    mask(out, item + 2, out.size());
  mask_userinfo(out);
  mask_named(out, parent == "tokenize" ? Text::tokenize : Text::data);
  return out;
}

}  // namespace drom
