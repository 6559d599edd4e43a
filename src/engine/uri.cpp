#include "engine/uri.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "config/uri_text.hpp"

namespace drom {
namespace {

bool is_name(char c) { return is_letter_or_digit(c, "_.-"); }

// Where the query starts: in a URL at the first `?`; else at the first one before `name=`, because
// SQL texts hold other question marks.
size_t query_start(std::string_view text, bool url) {
  if (url) return text.find('?');
  for (size_t at = text.find('?'); at != std::string_view::npos; at = text.find('?', at + 1)) {
    size_t end = at + 1;
    while (end < text.size() && is_name(text[end])) ++end;
    if (end > at + 1 && end < text.size() && text[end] == '=') return at;
  }
  return std::string_view::npos;
}

// The end of the value that starts at `at`: the next `&` outside RAW(...) / RAW{...} and ${...}.
size_t value_end(std::string_view text, size_t at, bool& raw) {
  const std::string_view rest = text.substr(at);
  raw = rest.starts_with("RAW(") || rest.starts_with("RAW{");
  if (raw) {
    const char close = rest[3] == '(' ? ')' : '}';
    for (size_t end = text.find(close, at); end != std::string_view::npos;
         end = text.find(close, end + 1))
      if (end + 1 == text.size() || text[end + 1] == '&') return end + 1;
    raw = false;
  }
  int depth = 0;
  for (size_t i = at; i < text.size(); ++i) {
    if (text.substr(i).starts_with("${")) ++depth;
    if (text[i] == '}' && depth > 0) --depth;
    if (text[i] == '&' && depth == 0) return i;
  }
  return text.size();
}

struct Parameter {
  std::string_view written;
  std::string_view name;
  std::string value;
  bool has_value = false;

  // A parameter that cannot be an option is meant for the server: $top=5, wsdl.
  bool may_be_option() const {
    return has_value && !name.empty() && std::all_of(name.begin(), name.end(), is_name);
  }
};

// Parses the parameter at `at` and advances `at` past it.
Parameter next_parameter(std::string_view text, size_t& at) {
  if (text.substr(at).starts_with("amp;")) at += 4;
  Parameter out;
  const size_t begin = at;
  size_t end = std::min(text.find_first_of("=&", at), text.size());
  out.name = text.substr(begin, end - begin);
  out.has_value = end < text.size() && text[end] == '=';
  if (out.has_value) {
    bool raw = false;
    const size_t from = end + 1;
    end = value_end(text, from, raw);
    const std::string_view value = text.substr(from, end - from);
    out.value = raw ? std::string(value.substr(4, value.size() - 5)) : percent_decode(value, true);
  }
  out.written = text.substr(begin, end - begin);
  at = end + 1;
  return out;
}

}  // namespace

EndpointUri split_uri(std::string_view text) {
  EndpointUri out;
  const bool url = is_web_address(text);
  const size_t question = query_start(text, url);
  out.target = text.substr(0, question);
  if (question == std::string_view::npos && out.target.ends_with('?')) out.target.pop_back();
  size_t at = std::min(question, text.size() - 1) + 1;
  char separator = '?';
  while (at < text.size()) {
    Parameter parameter = next_parameter(text, at);
    if (parameter.written.empty()) continue;
    if (url && (!parameter.may_be_option() || parameter.name == kOwnQuery)) {
      (out.target += separator) +=
          parameter.name == kOwnQuery ? parameter.value : parameter.written;
      separator = '&';
    } else {
      out.query.emplace_back(percent_decode(parameter.name, true), std::move(parameter.value));
    }
  }
  const size_t colon = out.target.find(':');
  out.scheme = out.target.substr(0, colon);
  if (colon != std::string::npos) out.path = out.target.substr(colon + 1);
  if (out.path.starts_with("//")) out.path.erase(0, 2);
  return out;
}

}  // namespace drom
