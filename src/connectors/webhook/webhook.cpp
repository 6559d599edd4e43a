// `webhook`: delivers events to a third party's URL, as Standard Webhooks (standardwebhooks.com)
// describes it: signed, with a stable id, and never into the internal network.
#include <algorithm>

#include "config/secrets.hpp"
#include "connectors/webhook/customers/service.hpp"
#include "connectors/webhook/signed_request.hpp"
#include "credentials/login.hpp"
#include "drom/spi/build_context.hpp"
#include "login/webhook_signature.hpp"
#include "net/http/client/client.hpp"
#include "net/http/client/client_checkup.hpp"
#include "net/http/client/sent_request.hpp"
#include "net/http/wire/http_text.hpp"
#include "net/http/wire/url.hpp"
#include "net/stream/connection.hpp"
#include "spi/attachments/call_headers.hpp"
#include "spi/call_id.hpp"
#include "spi/load/call_sites.hpp"
#include "spi/placement.hpp"
#include "spi/traits.hpp"

namespace drom::http {
namespace {

constexpr size_t kAnswerMax = 64 * 1024;  // a longer body is dropped with its connection
constexpr std::string_view kAlwaysSent[] = {"traceparent", "tracestate", "eventType"};

struct WebhookOptions {
  Url url;
  ClientOptions client;
  credentials::Login secret;
  login::SecretFormat format = login::SecretFormat::either;
  std::vector<std::string> keys;     // of the last secret
  ExpressionPtr message_id;          // null: call_id()
  std::vector<std::string> headers;  // received or stored ones to send: names and `prefix*`
  std::string uri;
  bool transacted = true;
};

class WebhookProducer final : public Producer, public Receiver, public ChecksHeaders {
 public:
  WebhookProducer(std::shared_ptr<HttpClient> client, WebhookOptions options, BuildContext& context)
      : Receiver(context, {.endpoint = options.uri, .third_party = true}),
        type_(context, options.uri),
        place_(options.url.target.place()),
        spans_(SpanExport::of(context)),
        client_(std::move(client)),
        options_(std::move(options)) {}

  bool defers_in_transaction() const override { return options_.transacted; }

  async<> run(Batch& batch, Scope& scope) override {
    for (Exchange& exchange : batch) {
      if (!exchange.running()) continue;
      Result<void> delivered = co_await deliver(exchange, scope);
      if (!delivered) exchange.fail(std::move(delivered.error()));
    }
  }
  std::optional<Result<SendPreview>> preview(const Exchange& exchange,
                                             Scope& scope) const override {
    Result<std::string> id = id_of(exchange, scope);
    if (!id) return std::move(id.error());
    return SendPreview{.ids = {std::move(*id)}, .content_type = webhook_body(exchange, type_).type};
  }
  Result<void> check_headers(Exchange& exchange, Scope& scope) const override {
    if (Result<void> allowed = type_.check(exchange, scope.eval()); !allowed) return allowed;
    return check_call_headers(exchange, scope.eval(), place_, [&](const Headers::Entry& entry) {
      return is_sent(entry, exchange);
    });
  }
  bool retypes_as_json(const Exchange& exchange) const override {
    return type_.becomes_json(exchange);
  }

 private:
  async<Result<void>> deliver(Exchange& exchange, Scope& scope) {
    const std::shared_ptr<SentRequest> span = SentRequest::begin(exchange, options_.url, spans_);
    if (span) span->method = "POST";
    Result<std::string> id = id_of(exchange, scope);
    if (!id) co_return std::move(id.error());
    if (Result<void> allowed = check_headers(exchange, scope); !allowed) co_return allowed;
    std::optional<credentials::Credential> secret;
    if (options_.secret.changes()) {
      Result<credentials::Credential> asked = co_await options_.secret.get();
      if (!asked) co_return std::move(asked.error());
      Result<std::vector<std::string>> keys = login::signing_keys(asked->secret, options_.format);
      if (!keys) co_return Error(ErrorKind::denied, keys.error().what, keys.error().hint);
      options_.keys = std::move(*keys);
      secret = std::move(*asked);
    }
    const WireRequest request = write(exchange, *id, scope);
    Result<Response> response = co_await client_->send(options_.client, request);
    if (!response) {
      response.error().what =
          "POST " + mask_path_token(options_.uri) + ": " + response.error().what;
      co_return std::move(response.error());
    }
    if (span) span->status = response->status;
    if (secret && (response->status == 401 || response->status == 403))
      options_.secret.refused(*secret);
    exchange.properties.set("CamelHttpResponseCode", Value(response->status));
    co_return judge_answer(mask_path_token(options_.uri), *response, scope.clock.wall());
  }

  Result<std::string> id_of(const Exchange& exchange, const Scope& scope) const {
    std::string id;
    if (options_.message_id) {
      Result<Value> value = options_.message_id->evaluate(exchange, scope.eval());
      if (!value) return std::move(value.error());
      id = value->to_text();
    } else {
      id = webhook_id(exchange, scope, *this);
    }
    if (id.empty() || id.size() > kWebhookIdMax || id.find_first_of("\r\n.") != std::string::npos ||
        id.contains('\0'))
      return Error(ErrorKind::data, "the message has no id fit for a webhook",
                   "messageId must give 1 to 256 characters without dots and line breaks");
    return id;
  }

  // The receiver is a third party, so it gets nothing that merely came with the message.
  bool is_sent(const Headers::Entry& header, const Exchange& exchange) const {
    const std::string_view name = header.first;
    const auto is = [&](std::string_view other) { return iequals(name, other); };
    if (is_local_header(header) || is_own_header(name)) return false;
    if (std::ranges::any_of(kAlwaysSent, is) || is_set_by_route(header, exchange, *this))
      return true;
    return std::ranges::any_of(options_.headers, [&](std::string_view pattern) {
      if (!pattern.ends_with('*')) return is(pattern);
      pattern.remove_suffix(1);
      return iequals(name.substr(0, pattern.size()), pattern) && !stays_behind(header);
    });
  }

  WireRequest write(const Exchange& exchange, const std::string& id, const Scope& scope) const {
    WireRequest out = begin_webhook(options_.url, false, webhook_body(exchange, type_), id,
                                    options_.keys, scope.clock.wall());
    // Receivers that share a host must not wait for each other's connections.
    out.caller =
        CallSites::step_key(scope.route, scope.step) ^ std::hash<std::string>()(options_.url.path);
    for (const Headers::Entry& entry : exchange.message.headers) {
      if (!is_sent(entry, exchange)) continue;
      const std::string event =
          iequals(entry.first, kEventId) ? event_id(exchange, scope, *this) : std::string();
      if (!append_header(out.head, entry.first, event.empty() ? entry.second : Value(event)))
        scope.log.warn(scope.route, "the header '" + entry.first + "' cannot be sent to " +
                                        mask_path_token(options_.uri) +
                                        ": its name or value does not fit on the wire");
    }
    end_webhook(out);
    return out;
  }

  SentType type_;
  std::string place_;
  const SpanExport& spans_;
  std::shared_ptr<HttpClient> client_;
  WebhookOptions options_;
};

class WebhookEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  WebhookEndpoint(BuildContext& context, WebhookOptions options)
      : context_(context), options_(std::move(options)) {}
  std::string uri() const override { return options_.uri; }
  EndpointTraits traits() const override {
    return {.semantics = DeliverySemantics{.answers_with_status = true}};
  }
  SpanFacts fixed_facts(SpanLevel) const override { return client_facts(options_.client.target); }
  void note(SpanLevel, const Exchange& exchange, SpanNotes& notes) const override {
    SentRequest::note(exchange, options_.url, notes);
  }
  DoctorCheck check(EndpointUse) override { return client_check(context_, options_.client); }
  Result<std::unique_ptr<Producer>> make_producer() override {
    HttpClient& client = HttpClient::of(context_);
    Result<void> prepared = client.prepare(options_.client);
    if (!prepared) return std::move(prepared.error());
    return std::unique_ptr<Producer>(
        std::make_unique<WebhookProducer>(client.shared_from_this(), options_, context_));
  }

 private:
  BuildContext& context_;
  WebhookOptions options_;
};

ConfigSpec webhook_spec() {
  ConfigSpec spec;
  spec.name = "webhook";
  spec.title = "Webhook";
  spec.doc =
      "Delivers each message to a URL that a third party has supplied, as Standard "
      "Webhooks describes it: POST with webhook-id (the same at every attempt), "
      "webhook-timestamp and webhook-signature, the type of an outbox event as "
      "eventType, and the headers that steps of the route have set. Any answer but 2xx "
      "fails the message with a temporary error, with Retry-After honoured; 413 is "
      "permanent. Redirects, 401, 403, 405 and 410 are `denied`: an outbox keeps its "
      "events until the receiver or the setting is corrected. Addresses of private "
      "networks are refused. The message stays as it is. Inside a transaction it waits "
      "for the commit; from an outbox it is sent at least once, and receivers recognise "
      "repeats by the id.";
  spec.syntax = "webhook:url";
  spec.produces = true;
  spec.options = {
      {.name = "url",
       .doc = "The URL of the receiver.",
       .example = "https://example.com/hooks/orders",
       .required = true,
       .path = true},
      {.name = "secret",
       .doc = "The signing secret in base64, with or without whsec_ in front; several, separated "
              "by spaces, while one replaces the other. Without it nothing is signed.",
       .secret = true},
      {.name = "secretFormat",
       .type = OptionType::enumeration,
       .doc = "What a secret without whsec_ is: base64, as the libraries of Standard Webhooks read "
              "it, or raw, the key itself. A secret that is not base64 is always the key itself. "
              "Without this option such a secret gives two signatures, one for each reading.",
       .fallback = "base64",
       .values = {"base64", "raw"}},
      {.name = "messageId",
       .type = OptionType::expression,
       .doc =
           "The id by which the receiver recognises a repeat. Default: the id of the call, which "
           "for the first call of an outbox event is its event id.",
       .example = "${header.orderId}"},
      {.name = "headers",
       .type = OptionType::list,
       .doc = "Received or stored headers to send too: names, or prefixes that end in *. A "
              "credential needs its full name.",
       .example = "X-Tenant,X-Shop-*"},
      {.name = "timeout",
       .type = OptionType::duration,
       .doc = "How long sending and the answer may take.",
       .fallback = "15s",
       .minimum = 1,
       .maximum = 600'000},
      {.name = "connectTimeout",
       .type = OptionType::duration,
       .doc = "How long finding the address, connecting and the TLS handshake may take.",
       .fallback = "5s",
       .minimum = 1,
       .maximum = 600'000},
      {.name = "connectionsPerRoute",
       .type = OptionType::integer,
       .doc =
           "The most connections to one host. Unless it or maxTotalConnections is given, each URL can have four more.",
       .fallback = "20",
       .minimum = 1,
       .maximum = 100'000},
      {.name = "maxTotalConnections",
       .type = OptionType::integer,
       .doc = "The most connections to all hosts.",
       .fallback = "200",
       .minimum = 1,
       .maximum = 100'000},
      {.name = "allowPrivateAddresses",
       .type = OptionType::boolean,
       .doc = "Admits receivers in private networks and on this machine.",
       .fallback = "false"},
      {.name = "transacted",
       .type = OptionType::boolean,
       .doc = "Inside a transaction, waits for the commit.",
       .fallback = "true"},
  };
  net::add_tls_options(spec.options);
  spec.example =
      "- route:\n    from:\n      uri: outbox:orders\n      steps:\n        - to:\n"
      "            uri: webhook:https://example.com/hooks/orders\n            parameters:\n"
      "              secret: \"{{env:HOOK_SECRET:whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw}}\"\n";
  return spec;
}

Result<std::unique_ptr<Endpoint>> make(const Config& config, BuildContext& context) {
  WebhookOptions options;
  Result<Url> url = parse_url(config.text("url"));
  if (!url) return std::move(url.error());
  options.url = std::move(*url);
  using login::SecretFormat;
  if (config.given("secretFormat"))
    options.format =
        config.text("secretFormat") == "raw" ? SecretFormat::raw : SecretFormat::base64;
  Result<std::vector<std::string>> keys =
      login::signing_keys(config.text("secret"), options.format);
  if (!keys) return std::move(keys.error());
  options.keys = std::move(*keys);
  Result<credentials::Login> secret =
      credentials::read_login(config, context, {.password = "secret", .provider = nullptr}, {});
  if (!secret) return std::move(secret.error());
  options.secret = std::move(*secret);
  options.message_id = config.expression("messageId");
  options.headers = config.list("headers");
  options.transacted = config.flag("transacted");
  options.client.target = options.url.target;
  options.client.target.public_only = !config.flag("allowPrivateAddresses");
  if (Result<void> reachable = net::check_written_address(options.client.target); !reachable)
    return std::move(reachable.error());
  if (Result<void> tls = read_client_tls(config, options.client.tls); !tls) return tls.error();
  options.client.connect_timeout = config.duration("connectTimeout");
  options.client.response_timeout = config.duration("timeout");
  options.client.connections = {static_cast<size_t>(config.integer("connectionsPerRoute")),
                                static_cast<size_t>(config.integer("maxTotalConnections")),
                                ConnectionPool::kSpare, true};
  for (const char* const limit : {"connectionsPerRoute", "maxTotalConnections"}) {
    if (!config.given(limit)) continue;
    options.client.connections.spare = 0;
    Placement::of(context).pin(limit);
  }
  options.client.body_bytes_max = kAnswerMax;
  options.uri = "webhook:" + std::string(options.url.target.tls ? "https://" : "http://") +
                options.url.target.authority() +
                options.url.path.substr(0, options.url.path.find('?'));
  return std::unique_ptr<Endpoint>(std::make_unique<WebhookEndpoint>(context, std::move(options)));
}

}  // namespace

}  // namespace drom::http

namespace drom {

void register_webhook_connector(Registry& registry) {
  registry.add(ComponentInfo{.scheme = "webhook",
                             .spec = http::webhook_spec,
                             .make = http::make,
                             .cure = {.id_option = "messageId"}});
  registry.allow_copies(PartKind::component, "webhook");
  webhooks::register_service_bean(registry);
  webhooks::register_component(registry);
}

}  // namespace drom
