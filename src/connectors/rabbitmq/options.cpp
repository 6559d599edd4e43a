#include "connectors/rabbitmq/options.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "config/identifiers.hpp"
#include "config/simple_text.hpp"
#include "net/http/wire/http_text.hpp"
#include "net/stream/tls.hpp"
#include "spi/envelope.hpp"
#include "spi/step_support.hpp"

namespace drom::rabbitmq {
namespace {

constexpr uint16_t kQuorumPrefetch = 64;
// Unless requeueDelay is longer.
constexpr milliseconds kHoldMax{120'000};

// host, host:port, [address]:port, or an IPv6 address by itself.
Result<Address> read_address(std::string_view text) {
  // The text is not repeated, because it can hold a password.
  if (text.find("://") != kNone)
    return Error(ErrorKind::config, "addresses cannot hold a URL",
                 "give it to `uri` of a bean of type drom.rabbitmq");
  std::string_view host = text;
  std::string_view port;  // with its colon
  const size_t bracket = text.starts_with('[') ? text.find(']') : std::string_view::npos;
  if (bracket != std::string_view::npos) {
    host = text.substr(1, bracket - 1);
    port = text.substr(bracket + 1);
  } else if (std::ranges::count(text, ':') == 1) {
    host = text.substr(0, text.find(':'));
    port = text.substr(host.size());
  }
  Address out{std::string(host)};
  bool good = !host.empty();
  if (!port.empty())
    good = good && port.front() == ':' && to_number(port.substr(1), out.port) && out.port > 0 &&
           out.port <= 65535;
  if (good) return out;
  return Error(ErrorKind::config, "addresses cannot hold '" + std::string(text) + "'",
               "write host:port, several separated by commas");
}

Result<void> read_broker(const Config& config, Broker& out) {
  if (config.has("virtualHost")) out.virtual_host = config.text("virtualHost");
  if (config.has("username")) out.username = config.text("username");
  if (config.has("password")) out.password = config.text("password");
  if (config.has("connectionName")) out.connection_name = config.text("connectionName");
  if (config.has("heartbeat"))
    out.heartbeat_s = static_cast<int>(
        std::chrono::ceil<std::chrono::seconds>(config.duration("heartbeat")).count());
  if (config.has("connectTimeout")) out.connect_timeout = config.duration("connectTimeout");
  out.names_protocol |= config.has("sslEnabled");
  if (config.has("sslEnabled")) out.tls = config.flag("sslEnabled");
  if (Result<void> read = net::read_tls(config, out.files, net::kSslLocationNames); !read)
    return read;
  if (config.has("sslVerifyHostname")) out.verify_hostname = config.flag("sslVerifyHostname");
  if (out.files.has_half_a_pair())
    return Error(ErrorKind::config, "sslCertificateLocation and sslKeyLocation need each other");
  if (config.has("addresses")) {
    out.addresses.clear();
    for (const std::string& text : config.list("addresses")) {
      Result<Address> address = read_address(text);
      if (!address) return address.error();
      out.addresses.push_back(std::move(*address));
    }
  }
  if (out.addresses.empty()) out.addresses.push_back({"localhost"});
  return {};
}

Result<void> read_uri(std::string_view text, Broker& out) {
  const Error wrong(
      ErrorKind::config, "uri is no address of a broker",
      "write amqp://HOST:PORT/VHOST or amqps://HOST:PORT/VHOST; a query can only have heartbeat and connection_timeout");
  out.tls = text.starts_with("amqps://");
  out.names_protocol = true;
  if (!out.tls && !text.starts_with("amqp://")) return wrong;
  std::string_view query = text.substr(text.find("//") + 2);
  text = take_field(query, '?');
  while (!query.empty()) {
    std::string_view value = take_field(query, '&');
    const std::string_view name = take_field(value, '=');
    uint16_t number = 0;
    if (!to_number(value, number) || !is_among(name, {"heartbeat", "connection_timeout"}))
      return wrong;
    if (name == "heartbeat")
      out.heartbeat_s = number;
    else if (number > 0)
      out.connect_timeout = milliseconds(number);
  }
  bool fine = true;
  const auto decode = [&](std::string_view part, std::string& to) {
    const std::optional<std::string> decoded = http::percent_decode(part, false);
    fine = fine && decoded;
    if (decoded && !part.empty()) to = *decoded;
  };
  if (const size_t slash = text.find('/'); slash != std::string_view::npos) {
    decode(text.substr(slash + 1), out.virtual_host);
    text = text.substr(0, slash);
  }
  if (const size_t at = text.rfind('@'); at != std::string_view::npos) {
    const size_t colon = std::min(text.find(':'), at);
    decode(text.substr(0, colon), out.username);
    if (colon < at) decode(text.substr(colon + 1, at - colon - 1), out.password);
    text.remove_prefix(at + 1);
  }
  Result<Address> address = read_address(text);
  if (!address || !fine) return wrong;
  out.addresses = {std::move(*address)};
  return {};
}

Result<void> make_bean(const std::string& name, const Config& config, BuildContext& context) {
  auto broker = std::make_shared<Broker>();
  Result<void> read = config.has("uri") ? read_uri(config.text("uri"), *broker) : Result<void>();
  const auto login_of = [](const std::string& uri) {
    Broker parsed;
    if (!read_uri(uri, parsed)) return credentials::Credential();  // the broker denies it
    return credentials::Credential{parsed.username, parsed.password};
  };
  credentials::LoginOptions names{.user = "username"};
  if (!config.has(credentials::kOption)) names = {"username", "password", nullptr, "uri", login_of};
  broker->secrets.add(config, names);
  if (read) read = read_broker(config, *broker);
  if (!read) return read;
  if (config.has("addresses") && (config.has("host") || config.has("port")))
    return Error(ErrorKind::config, "host and port have no effect beside addresses",
                 "keep one form");
  if (config.has("host")) broker->addresses.front().host = config.text("host");
  if (config.has("port")) broker->addresses.front().port = static_cast<int>(config.integer("port"));
  context.registry().bind<Broker>(name, std::move(broker));
  return {};
}

Result<Broker> find_broker(const Registry& registry, std::string_view reference) {
  Result<Broker*> found =
      named_or_only<Broker>(registry, reference, "drom.rabbitmq bean", "connectionFactory");
  if (!found) return found.error();
  return *found ? **found : Broker();
}

// A per-message routing key cannot be used for a binding.
bool is_template(const Config& config) {
  const std::string& key = config.text("routingKey");
  return !config.is_data("routingKey") &&
         (key.find("${") != std::string::npos || key.find("$simple{") != std::string::npos);
}

// Reads the consumer's and the producer's topology.
Result<void> read_topologies(const Config& config, EndpointOptions& out) {
  Result<Topology> read = read_topology(config);
  if (!read) return read.error();
  Topology nothing;
  nothing.exchange = read->exchange;
  nothing.queues = read->queues;
  out.sender.topology = nothing;
  out.sender.topology.queues.clear();
  if (config.flag("autoDeclareProducer")) {
    if (!read->queues.empty() && is_template(config))
      return Error(ErrorKind::config,
                   "autoDeclareProducer cannot bind queues by a routingKey with expressions",
                   "declare the queues where messages are taken from them, or leave out queues");
    out.sender.topology = *read;
    // Without queues the keys bind nothing, and each would get a separate connection.
    if (read->queues.empty()) out.sender.topology.routing_keys.clear();
  }
  nothing.consumer_arguments = read->consumer_arguments;
  out.topology = config.flag("autoDeclare") ? std::move(*read) : std::move(nothing);
  Topology& in = out.topology;
  const bool may_be_short_lived = !in.queue_arguments.find("x-queue-type");
  if (in.queues.empty() && in.declare_queues && in.bind && may_be_short_lived) {
    in.queues = {""};  // the broker gives it a name
    in.exclusive = in.auto_delete = true;
    in.durable = false;
  }
  return {};
}

void read_consumer(const Config& config, const Topology& topology, ConsumerOptions& in) {
  in.concurrent = static_cast<size_t>(config.integer("concurrentConsumers"));
  in.prefetch = static_cast<uint16_t>(
      std::max<int64_t>(config.integer("prefetchCount"), config.integer("concurrentConsumers")));
  in.counts_deliveries = has_queue_type(topology, "quorum");
  in.spools = !config.given("prefetchCount");
  // Quorum queues also count prefetched messages that a restart requeues unprocessed.
  if (in.counts_deliveries && !config.given("prefetchCount"))
    in.prefetch = std::max<uint16_t>(kQuorumPrefetch, static_cast<uint16_t>(in.concurrent));
  in.exclusive = config.flag("exclusive");
  in.replies = !config.flag("disableReplyTo");
  in.requeue_delay = config.duration(config.given("retryDelay") ? "retryDelay" : "requeueDelay");
  if (const Value* const timeout = topology.queue_arguments.find("x-consumer-timeout"))
    in.consumer_timeout = milliseconds(timeout->to_int().value_or(in.consumer_timeout.count()));
  in.must_connect = config.flag("testConnectionOnStartup");
  // A queue declared elsewhere might have no dead letter exchange, regardless of the options.
  in.has_dead_letters =
      topology.declare_queues && topology.queue_arguments.find("x-dead-letter-exchange") != nullptr;
  if (config.given("rejectAndDontRequeue"))
    in.rejects = config.flag("rejectAndDontRequeue") ? Rejects::always : Rejects::never;
}

Result<void> read_sender(const Config& config, SenderOptions& to) {
  to.mandatory = config.flag("mandatory");
  const std::string& unroutable = config.text("unroutable");
  to.unroutable = unroutable == "drop"   ? Unroutable::drop
                  : unroutable == "park" ? Unroutable::park
                                         : Unroutable::fail;
  if (to.unroutable == Unroutable::park)
    to.park_queue = config.has("parkQueue") ? config.text("parkQueue")
                                            : config.text("exchangeName") + ".unroutable";
  const bool declares = config.flag("autoDeclareProducer") && !config.flag("skipDeclareExchange");
  if (declares || config.given("exchangeType")) to.exchange_type = config.text("exchangeType");
  to.window = static_cast<size_t>(config.integer("confirmWindow"));
  to.must_connect = config.flag("testConnectionOnStartup");
  if (!to.mandatory && config.given("unroutable"))
    return Error(ErrorKind::config, "unroutable needs mandatory=true",
                 "without it the broker does not say what became of a message");
  return {};
}

Result<void> read_producer(const Config& config, const Languages& languages, ProducerOptions& to) {
  ExpressionError problem;
  const std::string& key = config.text("routingKey");
  to.routing_key = config.is_data("routingKey")
                       ? compile_expression("constant", key, ExpressionUse::value, problem)
                       : expecting_value(compile_simple(key, languages, config.where(), problem),
                                         key, "the routing key");
  if (!to.routing_key)
    return Error(ErrorKind::config, "routingKey: " + problem.what, problem.hint, problem.cause);
  to.message_id = config.expression("messageId");
  to.type = config.expression("type");
  to.content_type = config.expression("contentType");
  to.correlation_id = config.expression("correlationId");
  to.reply_to = config.expression("replyTo");
  to.expiration = config.expression("expiration");
  to.priority = config.expression("priority");
  to.content_encoding = config.expression("contentEncoding");
  to.app_id = config.expression("appId");
  to.user_id = config.expression("userId");
  to.time = config.expression("overrideTimestamp");
  to.keeps_envelope = config.flag("keepEnvelope");
  to.names_persistence = config.given("persistent");
  to.persistent = config.flag("persistent");
  to.timestamp = config.flag("timestamp");
  to.allow_null_body = config.flag("allowNullBody");
  to.confirm_timeout = config.duration("confirmTimeout");
  to.reply_timeout = config.duration("replyTimeout");
  to.names_reply = config.given("replyTimeout");
  to.transacted = config.flag("transacted");
  return {};
}

}  // namespace

Result<EndpointOptions> read_endpoint(const Config& config, const Registry& registry) {
  EndpointOptions out;
  out.uri = "rabbitmq:" + config.text("exchangeName");
  // The only bean is the default, unless the endpoint names its own brokers: they must not receive
  // the bean's password.
  if (config.has("connectionFactory") || !config.given("addresses")) {
    Result<Broker> broker = find_broker(registry, config.text("connectionFactory"));
    if (!broker) return broker.error();
    out.broker = std::move(*broker);
  }
  out.broker.secrets.add(config, {.user = "username"});
  Result<void> read = read_broker(config, out.broker);
  if (read) read = read_topologies(config, out);
  if (read) read = read_sender(config, out.sender);
  if (read) read = read_producer(config, registry.languages(), out.producer);
  if (!read) return read.error();
  if (out.broker.connection_name.empty()) out.broker.connection_name = "drom " + out.uri;
  read_consumer(config, out.topology, out.consumer);
  if (out.consumer.has_dead_letters && !out.topology.queues.empty() &&
      config.given("deadLetterExchange") && !config.given("deadLetterQueue"))
    return Error(ErrorKind::config,
                 "deadLetterExchange drops the dead letters unless a queue is bound to it",
                 "name one in deadLetterQueue, or write deadLetterQueue=none if you bind your own");
  out.sender.uri = out.uri;
  out.sender.broker = out.broker;
  return out;
}

Result<void> follow_secrets(EndpointOptions& options, BuildContext& context) {
  Broker& broker = options.broker;
  const Address& address = credentials::farthest(broker.addresses);
  Result<void> read =
      broker.secrets.read(context, {address.host, static_cast<uint16_t>(address.port), broker.tls});
  if (!read) return read;
  broker.io = &context.io();
  // Files that cannot be used yet are reported by each connection.
  if (broker.tls && broker.files.has_files() && context.will_start())
    if (Result<net::TlsContext> made = http::make_client_tls(broker.files, &context.log()))
      broker.certificates.context = std::move(*made);
  options.sender.broker = broker;
  return {};
}

RetryRules retry_rules(const ConsumerOptions& options) {
  const milliseconds delay = options.requeue_delay;
  return {.attempts_max = options.rejects == Rejects::always ? 1 : 0,
          .backoff = {delay, 2, std::max(kHoldMax, delay), 0},
          .repeats_bugs = false};
}

BeanInfo broker_bean() {
  return {"drom.rabbitmq",
          broker_spec,
          make_bean,
          {"org.springframework.amqp.rabbit.connection.CachingConnectionFactory",
           "com.rabbitmq.client.ConnectionFactory"}};
}

}  // namespace drom::rabbitmq
