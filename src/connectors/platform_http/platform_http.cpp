// `platform-http`: serves a route over the shared HTTP server. One request is one InOut exchange;
// the route's final message is the response. Load time.
#include <algorithm>

#include "base/text.hpp"
#include "connectors/platform_http/answer_check.hpp"
#include "connectors/platform_http/exchange_mapping.hpp"
#include "connectors/platform_http/keyed_route.hpp"
#include "connectors/platform_http/login.hpp"
#include "connectors/platform_http/request_spans.hpp"
#include "drom/spi/build_context.hpp"
#include "net/http/server/server.hpp"
#include "net/http/wire/negotiation.hpp"
#include "spi/capabilities.hpp"
#include "spi/placement.hpp"
#include "spi/step_support.hpp"
#include "spi/traits.hpp"

namespace drom::http {
namespace {

struct ConsumerOptions {
  size_t concurrency = 64;
  size_t queue_max = 1024;
  milliseconds request_timeout{0};  // 0: none
  RequestRules request;
  AnswerRules answer;
  std::optional<AnswerCheck> check;
  KeyStore* keys = nullptr;
  std::vector<Login*> logins;
  const SpanExport* spans = nullptr;
  std::function<ShardShare()> share;  // of `queue_max`; known after the build
};

class PlatformHttpConsumer final : public Consumer, private RequestSink {
 public:
  PlatformHttpConsumer(std::shared_ptr<HttpServer> server, std::shared_ptr<Route> route,
                       ConsumerOptions options, Clock& clock, Log& log, const EvalEnv& env)
      : server_(std::move(server)),
        route_(std::move(route)),
        options_(std::move(options)),
        log_(log),
        env_(env),
        arrived_(clock.make_alarm()),
        gate_(options_.logins, *this, options_.queue_max, log) {
    route_->sink = this;
    if (!options_.logins.empty()) route_->sink = &gate_;
  }
  ~PlatformHttpConsumer() override {
    route_->sink = nullptr;
    server_->remove(route_.get());
  }

  ConsumerTraits traits() const override {
    ConsumerTraits out;
    out.in_flight_max = options_.concurrency;
    out.poll_max = options_.concurrency;
    out.in_flight_option = "concurrency";
    return out;
  }

  async<Result<void>> open() override {
    open_ = true;
    queue_max_ = options_.share().of(options_.queue_max);
    route_->stopping = false;
    co_return Result<void>();
  }

  async<Result<Batch>> poll(size_t max) override {
    if (taken_ == queue_.size() && open_) co_await arrived_->wait(milliseconds::max());
    Batch out;
    out.reserve(std::min(max, queue_.size() - taken_));
    while (out.size() < max && taken_ < queue_.size()) {
      Exchange exchange = std::move(queue_[taken_++]);
      if (pending_[exchange.delivery].responder)
        out.push_back(std::move(exchange));
      else
        free_.push_back(exchange.delivery);  // abandoned before processing
    }
    forget_taken();
    co_return out;
  }

  async<Result<void>> settle(std::vector<Receipt> receipts) override {
    for (Receipt& receipt : receipts) settle_one(receipt);
    co_return Result<void>();
  }

  // Queued requests were accepted and are still polled. New requests are refused as unavailable.
  void stop() override {
    open_ = false;
    route_->stopping = true;
    arrived_->ring();
  }

  async<> close() override {
    open_ = false;
    gate_.release_waiting();
    for (; taken_ < queue_.size(); ++taken_) {
      Receipt receipt{std::move(queue_[taken_]), Outcome::released};
      settle_one(receipt);
    }
    forget_taken();
    co_await server_->flush(route_.get());
  }

 private:
  // An in-flight request; Exchange::delivery is its index.
  struct Pending {
    std::shared_ptr<Responder> responder;  // null after the timeout response
    std::string_view produces;             // the negotiated media type
    std::unique_ptr<Deadline> limit;
    std::shared_ptr<ServedRequest> span;  // null: none is exported
  };

  void accept(std::shared_ptr<Responder> responder, Request& request,
              Router::Parameters& parameters) override {
    const bool full = queue_.size() - taken_ >= queue_max_;
    if (!open_ || full) {
      if (open_) server_->turned_away("queueSize of " + route_->path + " is reached");
      write_unavailable(answer_);
      return send(*responder);
    }
    Exchange exchange(Message(), ExchangePattern::in_out);
    const std::string_view produces =
        negotiate(request.headers.text("Accept"), route_->produces).value_or(std::string_view());
    const Result<void> filled = fill_message(exchange.message, request, parameters,
                                             server_->tls() ? "https" : "http", options_.request);
    if (!filled) {
      write_refusal(answer_, filled.error());
      return send(*responder);
    }
    if (route_->prefix || route_->path.find('{') != std::string::npos)
      exchange.message.headers.append("CamelServletContextPath", Value(own_path(request.path)));
    if (free_.empty()) {
      free_.push_back(pending_.size());
      pending_.emplace_back();
    }
    const size_t place = free_.back();
    free_.pop_back();
    pending_[place].responder = std::move(responder);
    pending_[place].produces = produces;
    pending_[place].span = ServedRequest::begin(exchange, request, server_->tls(), *options_.spans);
    if (options_.request_timeout > milliseconds(0)) {
      pending_[place].limit =
          std::make_unique<Deadline>(server_->sweep(), [this, place] { give_up(place); });
      pending_[place].limit->in(options_.request_timeout);
    }
    exchange.delivery = place;
    if (taken_ == queue_.size()) arrived_->ring();  // once per batch
    queue_.push_back(std::move(exchange));
  }

  // The route's fixed part of the path, without segments chosen by the caller. bridgeEndpoint
  // forwards the rest; otherwise DELETE /items/7 would become DELETE /items.
  std::string_view own_path(std::string_view path) const {
    std::string_view own = route_->path;
    if (!route_->prefix) own = own.substr(0, own.find("/{"));
    size_t end = 0;
    for (size_t i = 1; i < own.size(); ++i)
      if (own[i - 1] == '/') end = path.find('/', end + 1);  // one segment more
    return path.substr(0, end);
  }

  // Compacts the queue, which would otherwise grow without limit if it never empties.
  void forget_taken() {
    if (taken_ * 2 < queue_.size()) return;
    queue_.erase(queue_.begin(), queue_.begin() + static_cast<std::ptrdiff_t>(taken_));
    taken_ = 0;
  }

  // Sends the timeout response. The route continues to its end.
  void give_up(size_t place) {
    const std::shared_ptr<Responder> responder = std::move(pending_[place].responder);
    pending_[place].limit.reset();
    if (pending_[place].span) pending_[place].span->timed_out = true;
    log_.warn("http", route_->path +
                          ": a client was told 503, as the route took longer than "
                          "requestTimeout; the route goes on");
    write_refusal(answer_, Error(ErrorKind::timeout, "the route has not answered in time"));
    send(*responder);
  }

  void settle_one(Receipt& receipt) {
    Exchange& exchange = receipt.exchange;
    DROM_ASSERT(exchange.delivery < pending_.size());
    Pending& pending = pending_[exchange.delivery];
    const std::shared_ptr<Responder> responder = std::move(pending.responder);
    pending.limit.reset();
    free_.push_back(exchange.delivery);
    if (!responder) return;
    if (!options_.keys) options_.check->check_stopped(receipt, env_, log_);
    switch (receipt.outcome) {
      case Outcome::done:
        options_.answer.produces = pending.produces;
        write_answer(answer_, std::move(exchange.message), options_.answer, log_);
        break;
      case Outcome::failed: write_failure(answer_, exchange, id(exchange), options_.answer); break;
      case Outcome::released: write_unavailable(answer_); break;
    }
    send(*responder);
  }

  // May call accept() again, with the next request of the connection.
  void send(Responder& responder) {
    const std::string lines = std::move(answer_.lines);
    Reply reply;
    reply.status = answer_.status;
    reply.lines = lines;
    reply.body = std::move(answer_.body);
    reply.stream = std::move(answer_.stream);
    responder.reply(std::move(reply));
  }

  std::string id(const Exchange& exchange) const {
    return std::string(env_.instance()) + "-" + std::to_string(exchange.serial);
  }

  std::shared_ptr<HttpServer> server_;
  std::shared_ptr<Route> route_;
  ConsumerOptions options_;
  Log& log_;
  const EvalEnv& env_;
  std::unique_ptr<Alarm> arrived_;
  LoginGate gate_;
  std::vector<Exchange> queue_;  // from taken_ on
  size_t taken_ = 0;
  size_t queue_max_ = 0;
  std::vector<Pending> pending_;
  std::vector<size_t> free_;
  Answer answer_;
  bool open_ = false;
};

class PlatformHttpEndpoint final : public Endpoint, public RouteFrame, public RequestSpans {
 public:
  PlatformHttpEndpoint(BuildContext& context, Route route, ConsumerOptions options)
      : RequestSpans(route.path),
        context_(context),
        route_(std::move(route)),
        options_(std::move(options)) {}

  std::string uri() const override { return "platform-http:" + route_.path; }
  EndpointTraits traits() const override {
    return {.semantics = DeliverySemantics{.source = DeliverySemantics::Source::caller,
                                           .keyed_calls = options_.keys != nullptr,
                                           .status_of = answer_status}};
  }

  // Registers the route here, because the server starts before the consumers.
  Result<std::unique_ptr<Consumer>> make_consumer() override {
    Result<HttpServer*> server = HttpServer::of(context_);
    if (!server) return std::move(server.error());
    auto route = std::make_shared<Route>(route_);
    Result<void> added = (*server)->add(route);
    if (!added) return std::move(added.error());
    Placement& placement = Placement::of(context_);
    placement.shares_source();
    placement.limit(options_.concurrency, "concurrency=" + std::to_string(options_.concurrency));
    placement.limit(options_.queue_max, "queueSize=" + std::to_string(options_.queue_max));
    ConsumerOptions options = options_;
    options.spans = &SpanExport::of(context_);
    options.share = [&placement, id = std::string(context_.route_id())] {
      return placement.share(Placement::Kind::route, id);
    };
    std::unique_ptr<Consumer> consumer = std::make_unique<PlatformHttpConsumer>(
        (*server)->shared_from_this(), route, std::move(options), context_.clock(), context_.log(),
        context_.env());
    if (!placement.runs_here()) (*server)->pass_home(*route);
    return consumer;
  }

  std::unique_ptr<Pipeline> frame(const BuildSteps& build) override {
    const BuildSteps checked = [&] { return options_.check->after(build()); };
    if (!options_.keys) return checked();
    return keyed_route({*options_.keys, route_.path, route_.produces, options_.answer}, checked,
                       context_);
  }

 private:
  BuildContext& context_;
  Route route_;
  ConsumerOptions options_;
};

ConfigSpec platform_http_spec() {
  ConfigSpec spec;
  spec.name = "platform-http";
  spec.title = "Platform HTTP";
  spec.doc =
      "Serves a route over the HTTP server of the engine. Each request is one exchange whose "
      "message, as the route leaves it, is the answer. Headers of the request, {parameters} of the "
      "path and query parameters become headers; names that start with Camel or with a "
      "connector's prefix are dropped. The status is the header CamelHttpResponseCode, else 200, "
      "or 204 without a body. Failed exchanges answer 400 (bad data), 404 (not_found), 422 "
      "(refused), 503 with Retry-After (a temporary error) or 500 (all else, and what "
      "throwException has thrown), with a JSON body that reveals only the exchange id. Where the "
      "server listens is set by the properties drom.http.host (0.0.0.0), drom.http.port (8080; 0 "
      "is any free port), drom.http.certificateFile and drom.http.keyFile (TLS), "
      "drom.http.clientCaFile and drom.http.clientAuth (none, want, need: certificates of "
      "clients); its limits by drom.http.maxConnections, maxRequests, maxBodyMemory, "
      "maxAnswerMemory, maxHeaderSize, maxHeaders, headerTimeout, bodyTimeout, idleTimeout, writeTimeout, "
      "minRate and drainTimeout. Several operations of one service are shorter to write with "
      "`rest`.";
  spec.syntax = "platform-http:path";
  spec.consumes = true;
  OptionSpec path = option("path", OptionType::text,
                           "The path, with {parameters} that become headers.", {}, "/orders/{id}");
  path.required = true;
  path.path = true;
  spec.options = {
      path,
      option("httpMethodRestrict", OptionType::list,
             "The methods that are served; others are answered with 405, OPTIONS with the list.",
             {}, "GET,POST"),
      option("consumes", OptionType::text,
             "Media types of a request body; others are answered with 415.", {},
             "application/json"),
      option(
          "produces", OptionType::text,
          "Media types of the answer; a request that accepts none of them is answered with 406. Of "
          "several the one that Accept prefers becomes the Content-Type.",
          {}, "application/json"),
      option("matchOnUriPrefix", OptionType::boolean, "Serves all paths below this one, too.",
             "false"),
      number_option("maxBodySize", "The largest request body; larger ones are answered with 413.",
                    "1MB", 0, int64_t{1} << 40, OptionType::size),
      number_option("maxFormFields",
                    "The most fields and files of a form; more are answered with 400.", "256", 1,
                    1'000'000),
      option("useStreaming", OptionType::boolean,
             "Hands a request to the route when its headers have arrived, with the body as a "
             "stream that can be read once: by http, file and the answer itself. For a step that "
             "needs the body it is read into memory, up to 10 MB.",
             "false"),
      number_option("concurrency", "How many requests the route works on at once.", "64", 1,
                    10'000),
      number_option("queueSize", "How many further requests wait; more are answered with 503.",
                    "1024", 1, 100'000),
      number_option(
          "requestTimeout",
          "How long a client waits for its answer; then it gets 503, and what the route answers "
          "later is dropped. 0: no limit.",
          "0", 0, 86'400'000, OptionType::duration),
      option("populateBodyWithForm", OptionType::boolean,
             "Makes an object of a form (application/x-www-form-urlencoded, multipart/form-data): "
             "texts, files as objects with fileName, contentType and content, lists of names that "
             "come more than once. Its texts are headers, too. Not with useStreaming; with "
             "matchOnUriPrefix only if set explicitly, because such routes forward requests.",
             "true"),
      option("queryParameters", OptionType::list,
             "Parameters of the query that replace a header of the request with the same name; "
             "others do not. `rest` names those that it declares.",
             {}, "page,size"),
      option(
          "idempotencyKeys", OptionType::reference,
          "A bean of type drom.idempotencyKeys: a request that repeats an Idempotency-Key gets the stored answer.",
          {}, "#keys"),
      option(
          "login", OptionType::list,
          "Beans of type drom.jwt, drom.basicAuth, drom.apiKeys or drom.webhookSignature. One of "
          "them must accept the request, else it gets 401 before any step. `none`: no login.",
          {}, "staff"),
      option("muteException", OptionType::boolean,
             "Leaves the error text out of the answer to bad data, too.", "false"),
      option("returnHttpRequestHeaders", OptionType::boolean,
             "Sends the headers of the request back when the route leaves them as they came.",
             "false"),
      option("corsEnabled", OptionType::boolean,
             "Lets browsers call from other origins and answers their preflight requests.",
             "false"),
      option("corsAllowOrigin", OptionType::list, "The origins that may call; * is any.", "*",
             "https://shop.example.com"),
      option("corsAllowMethods", OptionType::text, "The methods that a preflight answer allows.",
             "GET, HEAD, POST, PUT, DELETE, TRACE, OPTIONS, CONNECT, PATCH"),
      option("corsAllowHeaders", OptionType::text, "The headers that a preflight answer allows.",
             "Origin, Accept, X-Requested-With, Content-Type, Access-Control-Request-Method, "
             "Access-Control-Request-Headers"),
      option("corsExposeHeaders", OptionType::text,
             "Further headers of an answer that scripts of other origins may read.", "", "ETag"),
      option("corsAllowCredentials", OptionType::boolean,
             "Whether cookies and passwords may come along; the origins must be named then.",
             "false"),
      option("corsMaxAge", OptionType::duration, "How long a preflight answer may be kept.", "1h"),
  };
  spec.foreign = {{"oauthProfile", "name a bean of type drom.jwt in the option login"}};
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: platform-http:/orders/{id}\n"
      "      parameters:\n"
      "        httpMethodRestrict: GET\n"
      "      steps:\n"
      "        - setBody:\n"
      "            simple: order ${header.id}\n";
  return spec;
}

Result<MethodSet> methods_of(const Config& config) {
  MethodSet out;
  for (const std::string& name : config.list("httpMethodRestrict")) {
    const Method method = parse_method(ascii_upper(name));
    if (method == Method::unknown)
      return Error(ErrorKind::config, "httpMethodRestrict cannot be '" + name + "'",
                   "use " + MethodSet::all().text());
    out.add(method);
  }
  return out.empty() ? MethodSet::all() : out;
}

// Lets scripts of other origins send their credentials and read why they were refused.
void allow_logins(const std::vector<Login*>& logins, const Config& config, CorsRules& cors) {
  if (!logins.empty() && !config.given("corsExposeHeaders")) cors.exposed = "WWW-Authenticate";
  if (config.given("corsAllowHeaders")) return;
  for (const Login* const login : logins) cors.headers += ", " + login->traits().header;
}

Result<std::unique_ptr<Endpoint>> make(const Config& config, BuildContext& context) {
  Result<MethodSet> methods = methods_of(config);
  if (!methods) return std::move(methods.error());
  for (const char* name :
       {"consumes", "produces", "corsAllowMethods", "corsAllowHeaders", "corsExposeHeaders"})
    if (has_header_injection(config.text(name)))
      return Error(ErrorKind::config, std::string(name) + " cannot hold a line break");
  Route route;
  route.path = config.text("path");
  if (!route.path.starts_with('/')) route.path.insert(0, "/");
  route.prefix = config.flag("matchOnUriPrefix");
  route.methods = *methods;
  route.consumes = config.text("consumes");
  route.produces = config.text("produces");
  route.body_bytes_max = static_cast<uint64_t>(config.integer("maxBodySize"));
  route.streams = config.flag("useStreaming");
  route.cors.enabled = config.flag("corsEnabled");
  route.cors.origins = config.list("corsAllowOrigin");
  route.cors.methods = config.text("corsAllowMethods");
  route.cors.headers = config.text("corsAllowHeaders");
  route.cors.exposed = config.text("corsExposeHeaders");
  route.cors.max_age = config.duration("corsMaxAge");
  route.cors.credentials = config.flag("corsAllowCredentials");
  if (route.cors.credentials &&
      std::ranges::find(route.cors.origins, "*") != route.cors.origins.end())
    return Error(ErrorKind::config, "corsAllowCredentials cannot be with any origin",
                 "name the origins that may call in corsAllowOrigin");
  ConsumerOptions options;
  options.concurrency = static_cast<size_t>(config.integer("concurrency"));
  options.queue_max = static_cast<size_t>(config.integer("queueSize"));
  options.request_timeout = config.duration("requestTimeout");
  options.request.query = config.list("queryParameters");
  const bool wants_form = config.given("populateBodyWithForm") || !route.prefix;
  options.request.form = wants_form && config.flag("populateBodyWithForm") && !route.streams;
  options.request.form_fields_max = static_cast<size_t>(config.integer("maxFormFields"));
  options.check.emplace(context, config.where(), route.produces);
  options.answer.cors = route.cors.enabled;
  options.answer.mute_exception = config.flag("muteException");
  options.answer.return_request_headers = config.flag("returnHttpRequestHeaders");
  Result<std::vector<Login*>> logins = logins_of(config, context.registry());
  if (!logins) return std::move(logins.error());
  options.logins = std::move(*logins);
  allow_logins(options.logins, config, route.cors);
  if (config.given("idempotencyKeys")) {
    if (route.streams)
      return Error(ErrorKind::config, "idempotencyKeys needs the whole body to recognise a repeat",
                   "remove useStreaming");
    Result<KeyStore*> keys =
        named_or_only<KeyStore>(context.registry(), config.text("idempotencyKeys"),
                                "drom.idempotencyKeys bean", "idempotencyKeys");
    if (!keys) return std::move(keys.error());
    options.keys = *keys;
    if (!config.given("corsAllowHeaders")) route.cors.headers += ", Idempotency-Key";
  }
  return std::unique_ptr<Endpoint>(
      std::make_unique<PlatformHttpEndpoint>(context, std::move(route), std::move(options)));
}

}  // namespace

}  // namespace drom::http

namespace drom {

void register_platform_http_connector(Registry& registry) {
  registry.add(ComponentInfo{"platform-http", http::platform_http_spec, http::make});
  for (const auto bean : {http::key_store_bean, http::jwt_bean, http::basic_auth_bean,
                          http::api_keys_bean, http::webhook_signature_bean}) {
    BeanInfo info = bean();
    registry.allow_copies(PartKind::bean_type, info.type);
    registry.add(std::move(info));
  }
  registry.allow_copies(PartKind::component, "platform-http");
}

}  // namespace drom
