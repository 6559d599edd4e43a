#include "connectors/webhook/customers/service.hpp"

#include "connectors/webhook/customers/delivery.hpp"
#include "machines/group_ledger.hpp"
#include "net/http/client/answer_text.hpp"
#include "net/http/wire/http_text.hpp"
#include "net/stream/connection.hpp"
#include "net/stream/public_address.hpp"
#include "rt/names.hpp"
#include "spi/trace_context.hpp"

namespace drom::webhooks {
namespace {

constexpr size_t kAnswerBytesKept = 1024;
constexpr size_t kIdleConnections = 256;
constexpr size_t kUrlBytesMax = 2000;
constexpr size_t kUnknownTypesMax = 100;

async<> stop_own_client(std::shared_ptr<http::HttpClient> client) { co_await client->stop(); }

}  // namespace

Service::Service(Tables tables, Settings settings, BuildContext& context)
    : tables_(std::move(tables)),
      settings_(std::move(settings)),
      shard_(context.shard()),
      queue_(settings_.queue),
      client_(std::make_shared<http::HttpClient>(shard_.io, shard_.clock)),
      tokens_(context, client_),
      endpoints_by_seq_{tables_.text(std::string(EndpointRow::kSelect) + "WHERE seq IN (")},
      log_(log_statement(tables_)) {
  client_->log_to(shard_.log);
  context.on_stop("webhooks " + tables_.name(),
                  [client = client_] { return stop_own_client(client); });
}

async<Result<void>> Service::prepare() {
  Result<void> ready = co_await time_.synchronize();
  if (prepared_ || !ready) co_return ready;
  ready = co_await tables_.prepare(settings_.queue.create_table);
  prepared_ = ready.ok();
  co_return ready;
}

async<Result<std::shared_ptr<const Keyring>>> Service::keyring() {
  Result<credentials::Credential> key = settings_.encryption_key.written();
  if (settings_.encryption_key.changes()) key = co_await settings_.encryption_key.get();
  if (!key) co_return key.error();
  if (key->secret == key_words_) co_return keyring_;
  Result<Keyring> next = Keyring::of(key->secret);
  if (!next) co_return Error(ErrorKind::denied, next.error().what, next.error().hint);
  key_words_ = key->secret;
  co_return keyring_ = std::make_shared<Keyring>(std::move(*next));
}

Result<http::ClientOptions> Service::options_for(const http::Target& target) const {
  http::ClientOptions options = settings_.client;
  options.target = target;
  options.target.public_only = settings_.public_only;
  // Behind a proxy, this is the only check.
  if (Result<void> allowed = net::check_written_address(options.target); !allowed)
    return Error(ErrorKind::denied, allowed.error().what);
  options.connections = {SIZE_MAX, SIZE_MAX, SIZE_MAX};
  return options;
}

// A receiver can refuse a token before its time, so a new one gets a second try.
async<Result<http::Response>> Service::exchange(const EndpointRow& endpoint, const Event& event,
                                                const Headers& trace) {
  if (!endpoint.fault.empty())
    co_return Error(ErrorKind::denied, "the endpoint cannot be used: " + endpoint.fault);
  const std::string_view token_url = login_field(endpoint.login, "tokenUrl");
  if (token_url.empty()) co_return co_await send(endpoint, event, trace, "");
  const Result<http::ClientOptions> rules = options_for(http::parse_url(token_url).value().target);
  if (!rules) co_return rules.error();
  const Result<credentials::Login> login = tokens_.of(endpoint.number, endpoint.login, *rules);
  if (!login) co_return login.error();
  for (bool last = false;; last = true) {
    const Result<credentials::Credential> token =
        co_await login->get(settings_.client.response_timeout);
    if (!token) co_return token.error();
    Result<http::Response> response = co_await send(endpoint, event, trace, token->secret);
    if (last || !response || response->status != 401) co_return response;
    const bool renewed = co_await login->replace(*token, settings_.client.response_timeout);
    if (!renewed) co_return response;
  }
}

async<Result<http::Response>> Service::send(const EndpointRow& endpoint, const Event& event,
                                            const Headers& trace, std::string token) {
  Result<http::ClientOptions> allowed = options_for(endpoint.target.target);
  if (!allowed) co_return allowed.error();
  http::ClientOptions& options = *allowed;
  const Counted posting(posting_);
  options.connections.total = posting_ + kIdleConnections;

  http::WireRequest request = http::begin_webhook(
      endpoint.target, options.asks_proxy(), event.content, event.id,
      endpoint.keys_at(stored_time(now())), shard_.clock.wall(), settings_.names);
  if (!token.empty()) http::append_header(request.head, "Authorization", "Bearer " + token);
  if (options.asks_proxy() && !options.proxy->authorization.empty())
    http::append_header(request.head, "Proxy-Authorization", options.proxy->authorization);
  if (!event.type.empty()) http::append_header(request.head, settings_.names.type, event.type);
  for (const std::string_view name : {kTraceparent, kTracestate})
    if (const Value* const value = trace.find(name))
      http::append_header(request.head, name, *value);
  request.head += endpoint.header_lines;
  http::end_webhook(request);
  request.idempotent = true;  // by its id
  request.streams = [](int) { return true; };

  const SteadyTime end = shard_.clock.steady() + options.response_timeout;
  Result<http::Response> response = co_await client_->send(options, request);
  // The status decides. Of a long or slow body, the rest is dropped with its connection.
  while (response && response->stream && response->body.size() < kAnswerBytesKept &&
         shard_.clock.steady() < end) {
    const Result<std::string> more = co_await response->stream->next();
    if (!more || more->empty()) break;
    response->body += *more;
  }
  co_return response;
}

async<Attempt> Service::post(const EndpointRow& endpoint, const Event& event,
                             const Headers& trace) {
  Attempt out;
  out.at = now();
  const SteadyTime began = shard_.clock.steady();
  Result<http::Response> response = co_await exchange(endpoint, event, trace);
  out.took = std::chrono::ceil<milliseconds>(shard_.clock.steady() - began);
  if (response) {
    out.status = response->status;
    out.answer = http::answer_text(*response, kAnswerBytesKept);
    if (Result<void> good = http::judge_answer("the endpoint", *response, shard_.clock.wall());
        !good)
      out.error = std::move(good.error());
  } else {
    out.error = std::move(response.error());
  }
  if (!out.error) co_return out;
  // The customer reads this, so it names no option and no host of ours.
  out.error->hint.clear();
  if (out.error->reason == ErrorReason::proxy) {
    shard_.log.warn(tables_.queue(), out.error->what);
    out.error->what = "the sender's proxy has not passed the request on";
  }
  co_return out;
}

async<Result<void>> Service::check_url(std::string url, std::string field) {
  if (url.size() > kUrlBytesMax || !(url.starts_with("https://") || url.starts_with("http://")))
    co_return Error(ErrorKind::data,
                    field + " must begin with https:// or http://, and have up to 2,000 bytes");
  Result<http::Url> parsed = http::parse_url(url);
  if (!parsed) co_return Error(ErrorKind::data, field + ": " + parsed.error().what);
  if (!settings_.public_only) co_return Result<void>();
  const std::string& host = parsed->target.host;
  parsed->target.public_only = true;
  bool is_private = !net::check_written_address(parsed->target);
  if (!is_private) {
    auto& names = boost::asio::use_service<Names>(shard_.io);
    const Counted waiting(Outside::of(shard_.io).answers);
    // A name that does not exist yet is left to the check at the connection.
    const Result<Endpoints> found =
        co_await names.find(shard_.clock, host, settings_.client.connect_timeout);
    is_private = found && std::ranges::none_of(*found, [](const auto& one) {
                   return http::is_public_address(one.address());
                 });
  }
  if (is_private) co_return Error(ErrorKind::data, field + ": '" + host + "' is no public address");
  co_return Result<void>();
}

std::optional<Notice> Service::notice(const char* type, const EndpointRow& endpoint,
                                      Object more) const {
  const auto outbox = settings_.notices.find(type);
  if (outbox == settings_.notices.end()) return std::nullopt;
  Object body;
  body.set("customer", endpoint.customer);
  body.set("endpoint", endpoint.id);
  body.set("url", shown_url(endpoint.url));
  for (auto& [name, value] : more) body.set(name, std::move(value));
  Notice out{outbox->second, Exchange(Message{std::move(body), {}})};
  out.event.key = endpoint.customer;
  out.event.message.headers.set("customer", endpoint.customer);
  return out;
}

async<Result<void>> Service::write(const Notice& notice, UnitOfWork& unit) const {
  Exchange member = notice.event.copy();
  member.unit = &unit;
  Scope scope{shard_.clock, shard_.log, shard_.rng, shard_.env, "", ""};
  co_await run_one(*notice.outbox, member, scope);
  co_return member.failed() ? Result<void>(*member.error) : Result<void>();
}

void Service::check_type(const std::string& type) {
  if (settings_.catalogue.types().empty() || settings_.catalogue.find(type) ||
      unknown_types_.size() >= kUnknownTypesMax || !unknown_types_.insert(type).second)
    return;
  shard_.log.warn(tables_.queue(), "the event type '" + type +
                                       "' is not in the file of eventTypes, so customers cannot "
                                       "choose it; it goes to the endpoints whose patterns fit");
}

std::string Service::new_row_id() { return ordered_id(stored_time(now()), ids_.next()); }

}  // namespace drom::webhooks
