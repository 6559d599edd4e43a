#include "connectors/amqp/options.hpp"

#include <algorithm>

#include "net/stream/tls.hpp"
#include "spi/envelope.hpp"
#include "spi/step_support.hpp"

namespace drom::jms {
namespace {

Error wrong(std::string what, std::string hint) {
  return {ErrorKind::config, std::move(what), std::move(hint)};
}

// The broker of a Spring Boot or Quarkus application; else the default.
Result<Broker> framework_broker(const PropertySource& properties) {
  Broker out;
  for (const std::string key :
       {"spring.artemis.broker-url", "spring.activemq.broker-url", "amqphub.amqp10jms.remote-url",
        "quarkus.qpid-jms.url", "quarkus.artemis.url"}) {
    const std::optional<std::string> url = resolved_property(properties, key);
    if (!url) continue;
    const auto beside = [&](const char* name) {
      return resolved_property(properties, key.substr(0, key.rfind('.') + 1) + name).value_or("");
    };
    out.connect.user = beside(key.starts_with("spring") ? "user" : "username");
    out.connect.password = beside("password");
    if (Result<void> read = read_broker_url(*url, out); !read)
      return wrong(key + ": " + read.error().what, read.error().hint);
    break;
  }
  return out;
}

Result<Broker> find_broker(const Config& config, BuildContext& context) {
  const std::string& reference = config.text("connectionFactory");
  // Another broker must not get the password of a bean that the endpoint does not name.
  if (reference.empty() && (config.has("brokerUrl") || config.has("host") || config.has("port")))
    return Broker();
  const Registry& registry = context.registry();
  std::vector<std::string> names = registry.names<Broker>();
  const auto is_first = [&](const std::string& name) {  // a pool and its factory are one object
    return registry.find<Broker>(name) == registry.find<Broker>(names[0]);
  };
  if (reference.empty() && names.empty()) return framework_broker(context.properties());
  if (reference.empty() && std::ranges::all_of(names, is_first)) names.resize(1);
  const Result<std::string> name =
      choose_bean(names, reference, "drom.amqp bean", "connectionFactory");
  if (!name) return name.error();
  return *registry.find<Broker>(*name);
}

Result<void> prepare_login(Broker& broker, BuildContext& context) {
  amqp::ConnectOptions& connect = broker.connect;
  if (connect.user.empty() && !connect.password.empty())
    return wrong("there is a password but no user", "set username");
  const http::Target& farthest = credentials::farthest(broker.targets);
  const bool all_tls = std::ranges::all_of(broker.targets, [](const http::Target& one) {
    return one.tls || credentials::is_this_machine(one.host);
  });
  Result<void> read = broker.secrets.read(context, {farthest.host, farthest.port, all_tls});
  if (!read) return read;
  connect.login = broker.secrets.login();
  const bool has_user = !connect.user.empty() || connect.login.has_provider();
  const std::string wanted = std::exchange(connect.mechanisms, "");
  const auto allowed = [&](const char* name) { return wanted.empty() || wanted.contains(name); };
  if (has_user && allowed("PLAIN"))
    connect.mechanisms = "PLAIN";
  else if (!broker.tls.certificate_file.empty() && allowed("EXTERNAL"))
    connect.mechanisms = "EXTERNAL";
  else if (has_user || !allowed("ANONYMOUS"))
    return wrong(
        "amqp.saslMechanisms=" + wanted + " does not fit the credentials",
        "PLAIN needs a user, EXTERNAL a keyStoreLocation, and ANONYMOUS no user; there are no others");
  const bool tls = std::ranges::any_of(broker.targets, &http::Target::tls);
  if (!tls && broker.tls.has_files())
    return wrong("there are certificates, but the connection has no TLS",
                 "write amqps://, or useSsl=true");
  if (!tls || !context.will_start()) return {};
  net::ClientTls files = broker.tls;
  if (files.key_file.empty()) files.key_file = files.certificate_file;
  Result<net::TlsContext> made = http::make_client_tls(files, &context.log());
  if (!made)
    return wrong(
        made.error().what,
        "trustStoreLocation and keyStoreLocation are PEM files; convert Java's stores with `keytool -list -rfc` or `openssl pkcs12`");
  connect.tls = std::move(*made);
  return {};
}

MappingOptions read_mapping(const Config& config) {
  MappingOptions out;
  out.type = message_type(config.text("jmsMessageType"));
  out.encode_names = config.text("jmsKeyFormatStrategy") == "default";
  out.annotations_as_headers = config.flag("includeAmqpAnnotations");
  out.null_body = config.flag("allowNullBody");
  out.group_by_key = config.flag("groupByKey");
  out.keeps_envelope = config.flag("keepEnvelope");
  out.preserve_qos = config.flag("preserveMessageQos") || out.keeps_envelope;
  if (config.has("contentEncoding")) out.content_encoding = config.text("contentEncoding");
  out.no_time_to_live = config.flag("disableTimeToLive");
  if (config.has("deliveryDelay")) out.delay = config.duration("deliveryDelay");
  // In Camel, setting one of the following switches explicitQosEnabled on, unless that is given.
  if (config.has("explicitQosEnabled") && !config.flag("explicitQosEnabled")) return out;
  out.persistent = config.has("deliveryMode") ? config.integer("deliveryMode") == 2
                                              : config.flag("deliveryPersistent");
  out.priority = static_cast<uint8_t>(config.integer("priority"));
  if (config.has("timeToLive")) out.time_to_live = config.duration("timeToLive");
  return out;
}

Result<void> read_reply(const Config& config, ReplyOptions& out) {
  if (!config.text("replyTo").empty())
    out.to = read_destination(config.text("replyTo"), Destination::Kind::queue);
  const std::string& type = config.text("replyToType");
  if (type == "Temporary" && out.to)
    return wrong("replyToType=Temporary contradicts replyTo", "leave one of them out");
  out.exclusive = type == "Exclusive";
  out.disabled = config.flag("disableReplyTo");
  out.to_same_destination = config.flag("replyToSameDestinationAllowed");
  out.by_message_id = config.flag("useMessageIDAsCorrelationID");
  out.persistent = config.flag("replyToDeliveryPersistent");
  out.timeout = config.duration("requestTimeout");
  out.names_timeout = config.given("requestTimeout");
  return {};
}

SourceOptions read_source(const Config& config) {
  SourceOptions out;
  out.concurrent = static_cast<size_t>(config.integer("concurrentConsumers"));
  if (config.has("maxConcurrentConsumers"))
    out.concurrent =
        std::max(out.concurrent, static_cast<size_t>(config.integer("maxConcurrentConsumers")));
  out.selector = config.text(config.has("selector") ? "selector" : "messageSelector");
  Subscription& subscription = out.subscription;
  subscription.shared = config.flag("subscriptionShared") || config.flag("shared");
  subscription.durable = config.flag("subscriptionDurable") || config.flag("durable") ||
                         config.has("durableSubscriptionName");
  for (const char* const name : {"subscriptionId", "subscriptionName", "durableSubscriptionName"})
    if (config.has(name) && (subscription.shared || subscription.durable))
      subscription.name = config.text(name);
  if (config.has("artemisConsumerPriority"))
    out.priority = config.integer("artemisConsumerPriority");
  if (config.has("maximumDeliveries")) out.deliveries_max = config.integer("maximumDeliveries");
  out.redelivery_delay = config.duration("redeliveryDelay");
  return out;
}

Result<void> refuse_java(const Config& config) {
  for (const std::string name : {"transferException", "transferExchange", "objectMessageEnabled"})
    if (config.flag(name))
      return wrong(name + "=true needs Java serialization",
                   "send JSON or another format: `marshal`");
  if (config.flag("mapJmsMessage")) return {};
  return wrong("mapJmsMessage=false needs a Java message object",
               "use the body and the JMS headers");
}

}  // namespace

std::string Broker::identity() const {
  std::string out;
  for (const http::Target& target : targets) out += target.place() + (target.tls ? "s " : " ");
  for (const std::string& part :
       {connect.user, connect.password, connect.login.id(), connect.hostname, connect.mechanisms,
        tls.id(), queue_prefix, topic_prefix, preset ? preset->name : ""})
    out += part + '\0';
  return out + (connect.verify_host ? "v" : "");
}

std::optional<MessageType> message_type(std::string_view name) {
  if (iequals(name, "Text")) return MessageType::text;
  if (iequals(name, "Bytes")) return MessageType::bytes;
  if (iequals(name, "Map")) return MessageType::map;
  if (iequals(name, "Stream")) return MessageType::stream;
  return std::nullopt;
}

Result<void> read_broker(const Config& config, Broker& out) {
  if (config.has("host") || config.has("port")) {
    if (config.has("brokerUrl"))
      return wrong("host and port have no effect beside brokerUrl", "keep one form");
    out.targets.resize(1);
    out.connect.names_protocol = false;
    if (config.has("host")) out.targets[0].host = config.text("host");
    if (config.has("port")) out.targets[0].port = static_cast<uint16_t>(config.integer("port"));
  } else if (config.has("brokerUrl")) {
    if (Result<void> read = read_broker_url(config.text("brokerUrl"), out); !read) return read;
  }
  out.connect.names_protocol |= config.given("useSsl");
  if (config.has("useSsl") && config.flag("useSsl"))
    for (http::Target& target : out.targets) target.tls = true;
  if (config.has("useTopicPrefix") && config.flag("useTopicPrefix")) out.topic_prefix = "topic://";
  if (config.has("username")) out.connect.user = config.text("username");
  if (config.has("password")) out.connect.password = config.text("password");
  out.secrets.add(config, {.user = "username"});
  if (config.has("clientId")) out.connect.container = config.text("clientId");
  return net::read_tls(config, out.tls, kTlsNames);
}

Result<EndpointOptions> read_endpoint(const Config& config, BuildContext& context) {
  EndpointOptions out;
  using Kind = Destination::Kind;
  const Kind kind = read_destination(config.text("destinationType") + ":", Kind::queue).kind;
  out.destination = read_destination(config.text("destinationName"), kind);
  const std::string& name = out.destination.name;
  if (name.empty() || has_header_injection(name))
    return wrong("the destination's name is empty or has a line break or NUL",
                 "write amqp:queue:NAME or amqp:topic:NAME");
  constexpr std::array<const char*, 4> kPrefixes = {
      "amqp:queue:", "amqp:topic:", "amqp:temp-queue:", "amqp:temp-topic:"};
  out.uri = kPrefixes[static_cast<size_t>(out.destination.kind)] + name;

  Result<Broker> broker = find_broker(config, context);
  if (!broker) return broker.error();
  out.broker = std::move(*broker);
  Result<void> read = read_broker(config, out.broker);
  if (read) read = prepare_login(out.broker, context);
  if (read) read = read_reply(config, out.reply);
  if (read) read = refuse_java(config);
  if (!read) return read.error();

  out.mapping = read_mapping(config);
  out.source = read_source(config);
  out.source.subscription.global = out.broker.connect.container.empty();
  if (config.has("prefetch")) out.broker.prefetch = static_cast<size_t>(config.integer("prefetch"));
  out.broker.prefetch = std::max(out.broker.prefetch, out.source.concurrent);
  if (config.has("sendTimeout")) out.broker.send_timeout = config.duration("sendTimeout");
  out.message_bytes_max = static_cast<size_t>(config.integer("maxMessageSize"));
  if (config.has("transacted")) out.transacted = out.joins = config.flag("transacted");
  for (const char* const mode : {"acknowledgementModeName", "acknowledgementMode"})
    if (config.text(mode) == "SESSION_TRANSACTED") out.transacted = out.joins = true;
  out.must_connect = config.flag("testConnectionOnStartup");
  out.report_message_id = config.flag("includeSentJMSMessageID");
  return out;
}

}  // namespace drom::jms
