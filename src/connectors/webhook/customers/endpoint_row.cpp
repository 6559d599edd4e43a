#include "connectors/webhook/customers/endpoint_row.hpp"

#include "base/text.hpp"
#include "config/secrets.hpp"
#include "connectors/webhook/customers/receiver_login.hpp"
#include "drom/base/json.hpp"
#include "login/webhook_signature.hpp"
#include "net/http/wire/http_text.hpp"
#include "sql/tokens.hpp"

namespace drom::webhooks {
namespace {

constexpr std::array kSealedColumns{"secret", "old_secret", "headers", "login", "older_secrets"};
constexpr size_t kHeaderBytesMax = 8192;
// With brackets and quotes among these, a JSON list works too.
constexpr std::string_view kBetweenPatterns = ", \t\r\n[]\"";

Result<void> read_object(const std::string& text, const char* complaint, Object& out) {
  if (trim(text).empty()) return {};
  Result<Value> parsed = parse_json(text);
  if (!parsed || !parsed->is_object()) return Error(ErrorKind::data, complaint);
  out = std::move(parsed->object());
  return {};
}

// The column older_secrets is a JSON object of secrets, each with its end.
Result<void> read_secrets(EndpointRow& row, const std::string& old, const Object& older) {
  for (const auto& [text, until] : older)
    row.old_secrets.push_back({text, sql::integer(until), {}});
  if (!old.empty()) row.old_secrets.push_back({old, row.old_secret_until, {}});
  const auto read = [](const std::string& text, std::vector<std::string>& out) -> Result<void> {
    Result<std::vector<std::string>> keys = login::signing_keys(trim(text, " \t\r\n"));
    if (!keys) return keys.error();
    out = std::move(*keys);
    return {};
  };
  for (EndpointRow::OldSecret& one : row.old_secrets)
    if (Result<void> fit = read(one.text, one.keys); !fit) return fit;
  if (Result<void> fit = read(row.secret, row.keys); !fit) return fit;
  if (row.keys.empty() || row.keys.front().empty())
    return Error(ErrorKind::data, "it has no secret");
  return {};
}

// `plain` has the sealed columns.
Result<void> prepare_row(EndpointRow& row, const std::array<std::string, 5>& plain,
                         const http::WebhookNames& names) {
  row.secret = plain[0];
  Object older;
  for (const Result<void>& read :
       {read_object(plain[2], "its headers are no JSON object", row.headers),
        read_object(plain[3], "its login is no JSON object", row.login),
        read_object(plain[4], "its older secrets are no JSON object", older),
        read_secrets(row, plain[1], older)})
    if (!read) return read;
  Result<std::string> lines = lines_of_headers(row.headers, row.login, names);
  if (!lines) return lines.error();
  row.header_lines = std::move(*lines);
  Result<http::Url> url = http::parse_url(trim(row.url, " \t\r\n"));
  if (!url) return url.error();
  row.target = std::move(*url);
  return {};
}

}  // namespace

EndpointRow::EndpointRow(const List& columns, const Keyring& keyring,
                         const http::WebhookNames& names)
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
      failing_since(sql::integer(columns[12])),
      locked_by_operator(!columns[16].is_null() && columns[16].to_int() != 0) {
  constexpr std::array<size_t, 5> kPlaces{4, 5, 6, 14, 15};
  std::array<std::string, 5> plain;
  for (size_t i = 0; i < plain.size(); ++i) {
    stored.at(i) = columns[kPlaces.at(i)].raw();
    std::optional<std::string> opened = keyring.open(stored.at(i));
    locked = locked || !opened;
    plain.at(i) = std::move(opened).value_or("");
  }
  if (locked) {
    fault = "its secrets are encrypted with a key that the sender does not have";
  } else if (const Result<void> ready = prepare_row(*this, plain, names); !ready) {
    fault = ready.error().what;
  }
}

std::vector<std::string> EndpointRow::keys_at(int64_t now) const {
  std::vector<std::string> out = keys;
  for (const OldSecret& old : old_secrets)
    if (old.until == 0 || now < old.until) out.insert(out.end(), old.keys.begin(), old.keys.end());
  return out;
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

Result<std::string> lines_of_headers(const Object& headers, const Object& login,
                                     const http::WebhookNames& names) {
  std::string out;
  for (const auto& [name, value] : headers) {
    const auto is_it = [&name](const std::string& own) { return iequals(name, own); };
    if (!login.empty() && is_it("Authorization"))
      return Error(ErrorKind::data,
                   "an endpoint has a login or the header Authorization, not both");
    if (http::is_own_header(name) || is_it(names.id) || is_it(names.timestamp) ||
        is_it(names.signature) || is_it(names.type))
      return Error(ErrorKind::data, "the header " + name + " is the sender's own");
    if (!value.is_text() || !http::append_header(out, name, value))
      return Error(ErrorKind::data, "a header has a name or a text that HTTP does not allow");
  }
  if (out.size() > kHeaderBytesMax)
    return Error(ErrorKind::data, "the headers have more than 8 KB");
  if (login.empty()) return out;
  if (const Result<void> fit = check_login(login); !fit) return fit.error();
  if (const std::string basic = basic_authorization(login); !basic.empty())
    http::append_header(out, "Authorization", basic);
  return out;
}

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

bool is_pattern(std::string_view text) {
  return is_id(text) && text.find_first_of(kBetweenPatterns) == kNone;
}

std::vector<std::string_view> patterns_in(std::string_view patterns) {
  // Drivers write a list as an array of PostgreSQL, {a,b}, or as their language prints it: ('a', 'b').
  patterns = trim(patterns, " \t\r\n");
  const bool wrapped = patterns.size() > 1 &&
                       sql::is_one_of(std::string{patterns.front(), patterns.back()}, "{} () []");
  if (wrapped) patterns = patterns.substr(1, patterns.size() - 2);
  std::vector<std::string_view> out;
  while (!(patterns = trim(patterns, kBetweenPatterns)).empty()) {
    const std::string_view one = patterns.substr(0, patterns.find_first_of(kBetweenPatterns));
    patterns.remove_prefix(one.size());
    out.push_back(wrapped ? trim(one, "'") : one);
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
