#include "net/http/client/oauth.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "drom/base/json.hpp"
#include "net/http/wire/http_text.hpp"

namespace drom::http {
namespace {

constexpr milliseconds kFailureHold(1000);
// Rate-limits token replacement when the server refuses fresh tokens too.
constexpr milliseconds kReplaceEvery(10'000);
constexpr size_t kCodeMax = 64;
constexpr size_t kTokenMax = 16 * 1024;

// application/x-www-form-urlencoded: escapes all but letters, digits and safe characters.
std::string form_encode(std::string_view text) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const bool plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                       c == '-' || c == '.' || c == '_' || c == '*';
    if (plain) {
      out += c;
    } else {
      const auto byte = static_cast<unsigned char>(c);
      out += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return out;
}

// The RFC 6749, 5.2 error code, if well-formed. Other response text is untrusted and not quoted.
std::string error_code(const Response& response) {
  const Result<Value> answer = parse_json(response.body);
  const Object* object = answer ? answer.value().as_object() : nullptr;
  const Value* code = object ? object->find("error") : nullptr;
  if (!code || !code->is_text() || code->raw().size() > kCodeMax || !is_token(code->raw()))
    return "";
  return std::string(code->raw());
}

}  // namespace

TokenSource::TokenSource(std::shared_ptr<HttpClient> client, OAuthOptions options)
    : client_(std::move(client)), options_(std::move(options)) {}

async<Result<std::string>> TokenSource::token(milliseconds budget) {
  struct Fetching {
    TokenSource& source;
    explicit Fetching(TokenSource& s) : source(s) { source.fetching_ = true; }
    Fetching(const Fetching&) = delete;
    Fetching& operator=(const Fetching&) = delete;
    ~Fetching() {
      source.fetching_ = false;
      source.fetched_.ring_all();
    }
  };
  Clock& clock = client_->clock();
  while (true) {
    const SteadyTime now = clock.steady();
    if (!token_.empty() && now < expires_) co_return token_;
    if (failure_ && now < failed_until_) co_return *failure_;
    if (!fetching_) break;
    const bool rung = co_await fetched_.wait(clock, budget);
    if (!rung) co_return Error(ErrorKind::timeout, "no token from " + options_.uri + " in time");
  }
  const Fetching fetching(*this);
  Result<std::string> fetched = co_await fetch(budget);
  failure_.reset();
  if (!fetched) {
    Error& error = fetched.error();
    if (error.retryable())
      error.retry_after = std::max(error.retry_after.value_or(kFailureHold), kFailureHold);
    failure_ = error;
    failed_until_ = clock.steady() + kFailureHold;
  }
  co_return fetched;
}

bool TokenSource::refused(std::string_view token) {
  if (token != token_) return true;  // replaced in the meantime
  const SteadyTime now = client_->clock().steady();
  if (ever_replaced_ && now < replaced_ + kReplaceEvery) return false;
  ever_replaced_ = true;
  replaced_ = now;
  token_.clear();
  return true;
}

async<Result<std::string>> TokenSource::fetch(milliseconds budget) {
  std::string body = "grant_type=client_credentials";
  if (!options_.scope.empty()) body.append("&scope=").append(form_encode(options_.scope));
  if (!options_.resource.empty()) body.append("&resource=").append(form_encode(options_.resource));
  if (options_.secret_in_body)
    body.append("&client_id=")
        .append(form_encode(options_.client_id))
        .append("&client_secret=")
        .append(form_encode(options_.client_secret));
  WireRequest request;
  request.idempotent = true;  // an extra token is harmless
  std::string& head = request.head;
  head = "POST ";
  if (options_.client.asks_proxy())
    head.append("http://").append(options_.client.target.authority());
  head.append(options_.path).append(" HTTP/1.1\r\nHost: ");
  head.append(options_.client.target.authority());
  head.append("\r\nUser-Agent: drom/" DROM_VERSION "\r\nAccept: application/json\r\n");
  if (options_.client.asks_proxy() && !options_.client.proxy->authorization.empty())
    head.append("Proxy-Authorization: ")
        .append(options_.client.proxy->authorization)
        .append("\r\n");
  if (!options_.secret_in_body)
    head.append("Authorization: Basic ")
        .append(encode_base64(form_encode(options_.client_id) + ":" +
                              form_encode(options_.client_secret)))
        .append("\r\n");
  head.append("Content-Type: application/x-www-form-urlencoded\r\nContent-Length: ");
  head.append(std::to_string(body.size())).append("\r\n\r\n");
  request.body = Value(std::move(body));
  Result<Response> response = co_await client_->send(options_.client, request, budget);
  if (!response) {
    response.error().what = "no token from " + options_.uri + ": " + response.error().what;
    co_return std::move(response.error());
  }
  co_return read(*response);
}

Result<std::string> TokenSource::read(const Response& response) {
  if (response.status != 200) {
    const bool later = response.status == 408 || response.status == 429 || response.status >= 500;
    const std::string code = error_code(response);
    Error error(later ? ErrorKind::transient : ErrorKind::denied,
                options_.uri + " gives no token: " + std::to_string(response.status) +
                    (code.empty() ? "" : " " + code));
    if (!later) error.hint = "check oauth2ClientId, oauth2ClientSecret and oauth2Scope";
    if (later)
      error.retry_after =
          parse_retry_after(response.headers.text("Retry-After"), client_->clock().wall());
    return error;
  }
  const Error strange(ErrorKind::denied, options_.uri + " answered without a bearer token",
                      "is it the token endpoint of an OAuth 2.0 server?");
  const Result<Value> answer = parse_json(response.body);
  const Object* object = answer ? answer.value().as_object() : nullptr;
  const Value* token = object ? object->find("access_token") : nullptr;
  if (!token || !token->is_text() || token->raw().empty() || token->raw().size() > kTokenMax ||
      has_header_injection(token->raw()))
    return strange;
  const Value* type = object->find("token_type");
  if (type && !iequals(type->raw(), "bearer")) return strange;
  milliseconds lifetime = options_.lifetime;
  const Value* expires = object->find("expires_in");
  if (expires)
    if (const auto seconds = expires->to_int())
      lifetime = milliseconds(std::clamp<int64_t>(*seconds, 0, 365 * 86'400) * 1000);
  // Renew `margin` before expiry, but not before half of the lifetime has passed.
  lifetime = std::max(lifetime - options_.margin, lifetime / 2);
  token_ = token->raw();
  expires_ = client_->clock().steady() + lifetime;
  return token_;
}

std::shared_ptr<TokenSource> TokenSources::get(HttpClient& client, const OAuthOptions& options) {
  std::erase_if(by_request_, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<TokenSource>& known = by_request_[{
      options.client.key, options.path, options.client_id, options.client_secret, options.scope,
      options.resource, options.secret_in_body ? "body" : "basic",
      std::to_string(options.lifetime.count()), std::to_string(options.margin.count())}];
  std::shared_ptr<TokenSource> out = known.lock();
  if (!out) {
    out = std::make_shared<TokenSource>(client.shared_from_this(), options);
    known = out;
  }
  return out;
}

}  // namespace drom::http
