#include "login/key_source.hpp"

#include "drom/base/json.hpp"
#include "drom/spi/build_context.hpp"

namespace drom::login {
namespace {

// Without the query, which can hold a secret.
std::string shown_url(const http::Url& url) {
  return (url.target.tls ? "https" : "http") + ("://" + url.target.authority()) +
         url.path.substr(0, url.path.find('?'));
}

// OpenID Connect Discovery 1.0, 4.3.
Result<http::Url> keys_url(std::string_view json, const KeySourceOptions& options) {
  const auto wrong = [&](const char* what, const char* hint) {
    return Error(ErrorKind::data, shown_url(options.url) + what, hint);
  };
  const Result<Value> document = parse_json(json);
  const Object* const object = document ? document->as_object() : nullptr;
  if (!object || text_member(*object, "issuer") != options.issuer)
    return wrong(" is not the OpenID configuration of this issuer",
                 "write issuer exactly as that document does, or set jwksUrl");
  Result<http::Url> url = http::parse_url(text_member(*object, "jwks_uri"));
  if (!url || (options.url.target.tls && !url->target.tls))
    return wrong(" has no https URL as jwks_uri", "set jwksUrl");
  return url;
}

}  // namespace

KeySource::KeySource(KeySourceOptions options, std::string name, BuildContext& context)
    : options_(std::move(options)),
      name_(std::move(name)),
      client_(http::HttpClient::of(context).shared_from_this()),
      clock_(context.clock()),
      log_(context.log()),
      tasks_(context.io(), clock_, log_) {}

bool KeySource::renew() {
  const SteadyTime now = clock_.steady();
  const auto age = now - fetched_at_;
  if (failed_ && age >= options_.refresh + options_.max_stale) keys_.clear();
  if (keys_.empty() || age >= options_.refresh * 4 / 5) refetch();
  // During an outage, each request would wait for a timeout.
  const bool outage = failed_ && tried_at_ && now - *tried_at_ < options_.refresh;
  return fetching_ && (keys_.empty() || (age >= options_.refresh && !outage));
}

bool KeySource::refetch() {
  if (fetching_) return true;
  if (stopped_ || (tried_at_ && clock_.steady() - *tried_at_ < options_.interval)) return false;
  fetching_ = true;
  tasks_.spawn("keys of " + name_, run_fetch());
  return true;
}

async<> KeySource::stop() {
  stopped_ = true;
  end_fetch(true);
  co_await tasks_.stop(milliseconds(0), options_.timeout);
}

async<> KeySource::run_fetch() {
  Result<std::vector<Key>> keys = co_await fetch();
  if (stopped_) co_return;
  if (keys) {
    keys_ = std::move(*keys);  // also none: the provider has withdrawn them
    fetched_at_ = clock_.steady();
    if (keys_.empty()) keys = Error(ErrorKind::data, "the set has no public key for signatures");
  }
  if (!keys)
    log_.warn("login", "the keys of " + name_ + " cannot be fetched: " + keys.error().message());
  else if (failed_)
    log_.info("login", "the keys of " + name_ + " were fetched again");
  end_fetch(!keys);
}

void KeySource::end_fetch(bool failed) {
  fetching_ = false;
  failed_ = failed;
  tried_at_ = clock_.steady();
  for (const std::function<void()>& then : std::exchange(waiting_, {})) then();
}

async<Result<std::vector<Key>>> KeySource::fetch() {
  const SteadyTime deadline = clock_.steady() + options_.timeout;
  http::Url url = options_.url;
  Result<std::string> body = co_await get(url, deadline);
  if (body && !options_.issuer.empty()) {
    Result<http::Url> named = keys_url(*body, options_);
    if (!named) co_return std::move(named.error());
    url = std::move(*named);
    body = co_await get(url, deadline);
  }
  if (!body) co_return std::move(body.error());
  Result<std::vector<Key>> keys = read_key_set(*body);
  if (!keys) keys.error().what = shown_url(url) + ": " + keys.error().what;
  co_return keys;
}

async<Result<std::string>> KeySource::get(const http::Url& url, SteadyTime deadline) {
  http::ClientOptions client = options_.client;
  client.target = url.target;
  http::WireRequest request;
  request.idempotent = true;
  request.head = "GET " + url.path + " HTTP/1.1\r\nHost: " + url.target.authority() +
                 "\r\nUser-Agent: drom/" DROM_VERSION
                 "\r\nAccept: application/json, application/jwk-set+json"
                 "\r\nAccept-Encoding: identity\r\n\r\n";
  const auto left = std::chrono::ceil<milliseconds>(deadline - clock_.steady());
  Result<http::Response> response = co_await client_->send(client, request, left);
  if (!response) {
    response.error().what = shown_url(url) + ": " + response.error().what;
    co_return std::move(response.error());
  }
  if (response->status != 200)
    co_return Error(ErrorKind::transient,
                    shown_url(url) + " has answered " + std::to_string(response->status));
  co_return std::move(response->body);
}

}  // namespace drom::login
