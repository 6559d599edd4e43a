#include "connectors/webhook/customers/endpoint_row.hpp"

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "connectors/webhook/signed_request.hpp"
#include "drom/base/json.hpp"
#include "login/webhook_signature.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::webhooks {
namespace {

constexpr std::array kSealedColumns{"secret", "old_secret", "headers"};
constexpr size_t kHeaderBytesMax = 8192;

bool fits_pattern(std::string_view pattern, std::string_view text) {
  const std::vector<std::string_view> parts = fields_of(pattern, '*');
  if (parts.size() == 1) return pattern == text;
  if (!text.starts_with(parts.front())) return false;
  text.remove_prefix(parts.front().size());
  for (size_t i = 1; i + 1 < parts.size(); ++i) {
    const size_t at = text.find(parts[i]);
    if (at == kNone) return false;
    text.remove_prefix(at + parts[i].size());
  }
  return text.ends_with(parts.back());
}

// `plain` has the sealed columns.
Result<void> prepare_row(EndpointRow& row, const std::array<std::string, 3>& plain) {
  row.secret = plain[0];
  if (!trim(plain[2]).empty()) {
    Result<Value> parsed = parse_json(plain[2]);
    if (!parsed || !parsed->is_object())
      return Error(ErrorKind::data, "its headers are no JSON object");
    row.headers = std::move(parsed->object());
  }
  Result<std::string> lines = lines_of_headers(row.headers);
  if (!lines) return lines.error();
  row.header_lines = std::move(*lines);
  Result<http::Url> url = http::parse_url(trim(row.url, " \t\r\n"));
  if (!url) return url.error();
  row.target = std::move(*url);
  for (const size_t i : {0U, 1U}) {
    Result<std::vector<std::string>> keys = login::signing_keys(trim(plain.at(i), " \t\r\n"));
    if (!keys) return keys.error();
    (i == 0 ? row.keys : row.old_keys) = std::move(*keys);
  }
  if (row.keys.empty() || row.keys.front().empty())
    return Error(ErrorKind::data, "it has no secret");
  return {};
}

}  // namespace

EndpointRow::EndpointRow(const List& columns, const Keyring& keyring)
    : number(sql::integer(columns[0])),
      customer(columns[1].raw()),
      id(columns[2].raw()),
      url(columns[3].raw()),
      event_types(columns[8].raw()),
      description(columns[9].raw()),
      state(trim(columns[11].raw())),
      last_error(columns[13].raw()),
      old_secret_until(sql::integer(columns[7])),
      rate_limit(std::max<int64_t>(sql::integer(columns[10]), 0)),
      failing_since(sql::integer(columns[12])) {
  std::array<std::string, 3> plain;
  for (size_t i = 0; i < plain.size(); ++i) {
    stored.at(i) = columns[4 + i].raw();
    std::optional<std::string> opened = keyring.open(stored.at(i));
    locked = locked || !opened;
    plain.at(i) = std::move(opened).value_or("");
  }
  if (locked) {
    fault = "its secrets are encrypted with a key that the sender does not have";
  } else if (const Result<void> ready = prepare_row(*this, plain); !ready) {
    fault = ready.error().what;
  }
}

std::vector<sql::Command> EndpointRow::seal(const Tables& tables, const Keyring& keyring,
                                            bool anew) const {
  std::vector<sql::Command> out;
  for (size_t i = 0; i < stored.size() && !keyring.empty(); ++i) {
    const std::string& text = stored.at(i);
    if (text.empty() || (anew ? text.starts_with(keyring.prefix()) : Keyring::is_sealed(text)))
      continue;
    if (const std::optional<std::string> plain = keyring.open(text))
      out.push_back({tables.text(sql::fill(
                         "UPDATE {endpoints} SET {column} = $1 WHERE seq = $2 AND {column} = $3",
                         {{"column", kSealedColumns.at(i)}})),
                     {keyring.seal(*plain), number, text}});
  }
  return out;
}

Result<std::string> lines_of_headers(const Object& headers) {
  std::string out;
  for (const auto& [name, value] : headers) {
    if (http::is_own_header(name) || iequals(name, "eventType"))
      return Error(ErrorKind::data, "the header " + name + " is the sender's own");
    if (!value.is_text() || !http::append_header(out, name, value))
      return Error(ErrorKind::data, "a header has a name or a text that HTTP does not allow");
  }
  if (out.size() > kHeaderBytesMax)
    return Error(ErrorKind::data, "the headers have more than 8 KB");
  return out;
}

std::vector<std::string_view> patterns_in(std::string_view patterns) {
  // With brackets and quotes among these, a JSON list works too.
  constexpr std::string_view kBetween = ", \t\r\n[]\"";
  std::vector<std::string_view> out;
  while (!(patterns = trim(patterns, kBetween)).empty()) {
    out.push_back(patterns.substr(0, patterns.find_first_of(kBetween)));
    patterns.remove_prefix(out.back().size());
  }
  return out;
}

bool wants_type(std::string_view patterns, std::string_view type) {
  const std::vector<std::string_view> all = patterns_in(patterns);
  return all.empty() ||
         std::ranges::any_of(all, [&](std::string_view one) { return fits_pattern(one, type); });
}

std::string shown_url(std::string_view url) {
  return mask_secrets(mask_path_token(std::string(url.substr(0, url.find('?')))));
}

}  // namespace drom::webhooks
