#include "connectors/platform_http/request_key.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "connectors/platform_http/login.hpp"
#include "login/crypto.hpp"
#include "model/header_nature.hpp"

namespace drom::http {
namespace {

constexpr size_t kKeyMax = 255;

// The content of a string of RFC 8941; "" if it is malformed.
std::string unquoted(std::string_view text) {
  std::string out;
  for (size_t i = 1; i < text.size(); ++i) {
    if (text[i] == '"') return i + 1 == text.size() ? out : "";
    if (text[i] == '\\') {
      ++i;
      if (i == text.size() || (text[i] != '"' && text[i] != '\\')) break;
    }
    out += text[i];
  }
  return "";
}

// Stored digests depend on this form.
void flatten(const Value& value, std::string& out) {
  if (value.is_list()) {
    out += '[';
    for (const Value& item : *value.as_list()) flatten(item, out);
    out += ']';
  } else if (value.is_object()) {
    out += '{';
    for (const auto& [name, field] : *value.as_object()) {
      flatten(Value(name), out);
      flatten(field, out);
    }
    out += '}';
  } else {
    const std::string text = value.is_bytes() ? std::string(value.raw()) : value.to_text();
    out.append(std::to_string(text.size())).append(":").append(text);
  }
}

}  // namespace

Result<std::string> request_key(const Headers& headers) {
  const auto field = std::ranges::find_if(headers, [](const Headers::Entry& entry) {
    return entry.origin != HeaderOrigin::parameter && iequals(entry.first, kKeyHeader);
  });
  if (field == headers.end()) return std::string();
  std::string key = field->second.is_list() ? "" : field->second.to_text();
  if (key.starts_with('"')) key = unquoted(key);
  const auto printable = [](char c) { return c >= ' ' && c <= '~'; };
  if (!key.empty() && key.size() <= kKeyMax && std::ranges::all_of(key, printable)) return key;
  return Error(ErrorKind::data,
               "Idempotency-Key must be one text of 1 to 255 printable ASCII characters");
}

Value credentials_of(const Headers& headers) {
  if (const Value* const claims = headers.find(kClaimsHeader); claims && claims->is_object()) {
    const Value by(headers.text(kLoginNameHeader));
    const Value* const subject = claims->as_object()->find("sub");
    if (!subject || subject->to_text().empty()) return Value(List{by, *claims});
    return Value(List{by, Value(login::text_member(*claims->as_object(), "iss")), *subject});
  }
  std::vector<std::string> found;
  for (const auto& [name, value] : headers)
    if (name == "CamelHttpClientCertSubjectName" ||
        (nature_of(name) == HeaderNature::credential && !iequals(name, "Cookie")))
      found.push_back(value.to_text());
  const Value* const cookies = headers.find("Cookie");
  if (found.empty() && cookies) return *cookies;
  std::ranges::sort(found);
  return Value(List(found.begin(), found.end()));
}

std::string digest_of(const List& parts) {
  std::string flat;
  for (const Value& part : parts) flatten(part, flat);
  return to_hex(login::sha256(flat));
}

}  // namespace drom::http
