// The component azure-servicebus: its options and its endpoint.
#include "base/text.hpp"
#include "connectors/azure_servicebus/options.hpp"
#include "credentials/login.hpp"
#include "net/stream/tls.hpp"
#include "spi/capabilities.hpp"
#include "spi/endpoint_support.hpp"
#include "spi/envelope.hpp"
#include "spi/load/usage_rules.hpp"
#include "spi/option_sides.hpp"
#include "spi/span_names.hpp"
#include "spi/steering.hpp"
#include "spi/traits.hpp"
#include "spi/with_call_ids.hpp"

namespace drom {
namespace servicebus {
namespace {

constexpr int64_t kDay = 86'400'000;
constexpr size_t kSessionsMax = 200;  // the service allows 256 links on an AMQP session
constexpr size_t kNameMax = 400;
constexpr milliseconds kConnectTimeMax{15'000};
constexpr const char* kUseKey =
    "give connectionString, credentialType=AZURE_IDENTITY or credentialsProvider";
constexpr const char* kAzureScope = "https://servicebus.azure.net/.default";
constexpr const char* kUsePort = "leave it out, and open port 5671 to the namespace";
constexpr net::TlsNames kTlsNames{"sslCaLocation", nullptr, nullptr, nullptr};

std::vector<OptionSpec> endpoint_options() {
  using enum OptionType;
  return {
      {.name = "topicOrQueueName",
       .doc = "The queue or topic; by default the EntityPath of the connection string.",
       .example = "orders",
       .path = true},
      {.name = "connectionString",
       .doc = "The connection string of a shared access policy, or of the emulator.",
       .example = "{{env:SERVICEBUS}}",
       .secret = true,
       .side = OptionSide::both},
      for_both(
          enum_option("serviceBusType", {"queue", "topic"}, "The kind of the entity.", "queue")),
      for_both(enum_option(
          "credentialType", {"CONNECTION_STRING", "AZURE_IDENTITY", "TOKEN_CREDENTIAL"},
          "AZURE_IDENTITY logs in with Entra ID, by the AZURE_ variables or credentialsProvider; TOKEN_CREDENTIAL needs credentialsProvider.",
          "CONNECTION_STRING")),
      for_both(enum_option("amqpTransportType", {"Amqp", "AmqpWebSockets"},
                           "Only Amqp is supported.", "Amqp")),
      for_both(option("fullyQualifiedNamespace", text,
                      "The host of the namespace, for Entra ID; a connection string names its own.",
                      "", "shop.servicebus.windows.net")),
      for_both(
          bounded(option("tryTimeout", duration, "How long the service may take to answer.", "60s"),
                  100, kDay)),
      for_both(bounded(
          option("tokenTimeToLive", duration,
                 "How long a token from a key is valid; it is renewed after half of that time.",
                 "1h"),
          1000, kDay)),
      for_both(option(
          "sessionEnabled", boolean,
          "From: receives sessions, each in order. To: the key of the exchange is the default of sessionId.",
          "false")),

      for_source(option("subscriptionName", text, "The subscription of the topic.")),
      for_source(enum_option("subQueue",
                             {"NONE", "DEAD_LETTER_QUEUE", "TRANSFER_DEAD_LETTER_QUEUE"},
                             "Reads the dead letters of the entity.", "NONE")),
      for_source(enum_option(
          "serviceBusReceiveMode", {"PEEK_LOCK", "RECEIVE_AND_DELETE"},
          "RECEIVE_AND_DELETE deletes a message as its route starts, so a failure loses it.",
          "PEEK_LOCK")),
      for_source(bounded(option("maxConcurrentCalls", integer,
                                "How many messages, or sessions, run at once.", "1"),
                         1, 10'000)),
      for_source(bounded(
          option("prefetchCount", integer,
                 "How many messages are locked ahead of the route; with sessions, for each.", "0"),
          0, 10'000)),
      for_source(bounded(option("maxAutoLockRenewDuration", duration,
                                "For how long the lock of a message is renewed; 0 never.", "5m"),
                         0, 365 * kDay)),
      for_source(option(
          "enableDeadLettering", boolean,
          "A failed message becomes a dead letter at once, instead of being abandoned; not during an outage of the route's target.",
          "false")),
      for_source(
          bounded(option("requeueDelay", duration,
                         "How long a message is held before it is abandoned, if its error is "
                         "temporary; doubles with each delivery, up to 1m.",
                         "1s"),
                  0, 60'000)),
      for_source(bounded(
          option("sessionIdleTimeout", duration,
                 "How long an empty session is kept before the next one is taken.", "200ms"),
          1, kDay)),

      for_target(enum_option("producerOperation",
                             {"sendMessages", "scheduleMessages", "cancelScheduledMessages"},
                             "What is done.", "sendMessages")),
      for_target(option(
          "scheduledEnqueueTime", expression,
          "When a scheduled message appears: a point in time, or a duration from now.", "", "15m")),
      for_target(option("sequenceNumber", expression,
                        "The scheduled message to cancel, or a list of them.")),
      for_target(
          option("sessionId", expression, "The session of the message.", "", "${header.customer}")),
      for_target(option(
          "messageId", expression,
          "The id for duplicate detection; by default the outbox's event id, else a random one.")),
      for_target(option("correlationId", expression, "The correlation id.")),
      for_target(option("subject", expression, "The subject, also called label.")),
      for_target(option("contentType", expression,
                        "The content type; by default the header Content-Type.")),
      for_target(option("partitionKey", expression, "The partition key.")),
      for_target(option("replyTo", expression, "Where the receiver should reply.")),
      for_target(option("replyToSessionId", expression, "The session of that reply.")),
      for_target(option("timeToLive", expression,
                        "When the message expires; by default as the entity specifies.", "", "1h")),
      for_target(option("to", expression,
                        "The address that the message names; the service does not route by it.")),
      for_target(envelope::keep_option(
          "A message keeps the subject, the reply address and the time to live that it was received with, and the correlation id of any broker.")),
      for_both(inert_option("binary", boolean, "bytes are always sent as they are")),
      for_target(option(
          "transacted", boolean,
          "Whether a send inside a transacted block waits for the commit; false sends at once.",
          "true")),
  };
}

ConfigSpec endpoint_spec() {
  ConfigSpec spec;
  spec.name = kScheme;
  spec.title = "Azure Service Bus";
  spec.doc =
      "Sends to and receives from queues and topics of Azure Service Bus. A message stays locked "
      "until its route has ended, and a send ends when the service has accepted it. Tested against "
      "a mock of the service only.";
  spec.syntax = "azure-servicebus:topicOrQueueName";
  spec.consumes = spec.produces = true;
  spec.options = endpoint_options();
  credentials::add_option(spec.options);
  net::add_tls_options(spec.options, kTlsNames);
  spec.foreign = {
      {"amqpRetryOptions", "set tryTimeout, and redeliveries in the error handler"},
      {"clientOptions", "leave it out: it configures the Java client"},
      {"headerFilterStrategy", "use `removeHeaders` before the endpoint"},
      {"proxyOptions", kUsePort},
      {"processorClient", kUseKey},
      {"senderClient", kUseKey},
      {"tokenCredential", "name a drom.entra bean in credentialsProvider"},
      {"maxConcurrentSessions", "write maxConcurrentCalls"},
      {"serviceBusTransactionContext", "send inside `transacted`, or through an outbox"}};
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: azure-servicebus:orders\n"
      "      parameters:\n"
      "        connectionString: \"Endpoint=sb://localhost;SharedAccessKeyName=app;"
      "SharedAccessKey=KEY;UseDevelopmentEmulator=true\"\n"
      "      steps:\n"
      "        - log: \"${body}\"\n";
  return spec;
}

Error wrong(std::string what, std::string hint) {
  return {ErrorKind::config, std::move(what), std::move(hint)};
}

Result<credentials::Login> read_identity(const Config& config, BuildContext& context, Access& out) {
  if (!config.text("connectionString").empty())
    return wrong("both a connection string and a login with Entra ID are given", "choose one");
  Result<http::Target> target = parse_namespace(config.text("fullyQualifiedNamespace"));
  if (!target) return target.error();
  out.target = std::move(*target);
  const credentials::Target server{out.target.host, out.target.port, true, kAzureScope};
  if (config.has(credentials::kOption))
    return credentials::read_login(config, context, {.password = nullptr}, server);
  if (config.text("credentialType") == "AZURE_IDENTITY")
    return credentials::entra_login(context, server);
  return wrong("credentialType=TOKEN_CREDENTIAL needs credentialsProvider",
               "name a drom.entra bean, or use AZURE_IDENTITY");
}

Result<credentials::Login> read_key(const Config& config, BuildContext& context, Access& out) {
  if (!config.has("connectionString")) return wrong("azure-servicebus needs credentials", kUseKey);
  Result<Access> access = parse_connection_string(config.text("connectionString"));
  if (!access) return access.error();
  out = std::move(*access);
  return credentials::read_login(config, context,
                                 {.password = "connectionString", .provider = nullptr}, {});
}

Result<void> read_entity(const Config& config, BuildContext& context, Options& out) {
  if (config.text("amqpTransportType") != "Amqp")
    return Error(ErrorKind::config, "AMQP over WebSockets is not supported yet", kUsePort,
                 LoadCause::unsupported);
  out.entra =
      config.text("credentialType") != "CONNECTION_STRING" || config.has(credentials::kOption);
  Result<credentials::Login> login =
      (out.entra ? read_identity : read_key)(config, context, out.access);
  if (!login) return login.error();
  out.login = std::move(*login);
  std::string name = config.text("topicOrQueueName");
  name.erase(name.find_last_not_of('/') + 1);
  const std::string& entity = out.access.entity;
  if (name.empty()) name = entity;
  const auto allowed = [](char c) { return is_letter_or_digit(c, "._-/~"); };
  if (name.empty() || name.size() > kNameMax || !std::ranges::all_of(name, allowed))
    return wrong("azure-servicebus needs the name of a queue or topic",
                 "a name has letters, digits and . _ - /; the option subQueue reads dead letters");
  if (!entity.empty() && !iequals(entity, name))
    return wrong("the connection string is for the entity '" + entity + "', not '" + name + "'",
                 "take that of this entity, or of the namespace");
  out.path = name;
  return {};
}

Result<Options> read_options(const Config& config, BuildContext& context) {
  Options out;
  const Result<void> read = read_entity(config, context, out);
  if (!read) return read.error();
  out.config = config;
  out.uri = std::string(kScheme) + ":" + out.path;
  out.timeout = config.duration("tryTimeout");
  if (!config.given("tryTimeout")) out.timeout = out.access.timeout.value_or(out.timeout);
  out.connect.idle_timeout = out.access.idle_timeout.value_or(out.connect.idle_timeout);
  out.connect.timeout = std::min(out.timeout, kConnectTimeMax);
  out.connect.target = out.access.target;
  net::ClientTls files;
  if (Result<void> named = net::read_tls(config, files, kTlsNames); !named) return named.error();
  if (out.access.target.tls && context.will_start()) {
    Result<http::TlsContext> tls = http::make_client_tls(files, &context.log());
    if (!tls) return tls.error();
    out.connect.tls = std::move(*tls);
  }
  out.token_life = config.duration("tokenTimeToLive");
  out.sub_queue = config.text("subQueue") != "NONE";
  out.sessions = config.flag("sessionEnabled");
  out.concurrent = static_cast<size_t>(config.integer("maxConcurrentCalls"));
  out.deletes = config.text("serviceBusReceiveMode") == "RECEIVE_AND_DELETE";
  out.prefetch = static_cast<size_t>(config.integer("prefetchCount"));
  out.dead_letters = config.flag("enableDeadLettering") && !out.sub_queue;
  out.renew_max = config.duration("maxAutoLockRenewDuration");
  out.requeue_delay = config.duration("requeueDelay");
  out.session_idle = config.duration("sessionIdleTimeout");
  if (const std::string& operation = config.text("producerOperation");
      operation != "sendMessages") {
    out.operation = operation == "scheduleMessages" ? Operation::schedule : Operation::cancel;
    out.uri += "?producerOperation=" + operation;  // a kept send finds its endpoint by this text
  }
  return out;
}

class ServiceBusEndpoint final : public Endpoint, public Examined, public EndpointSpans {
 public:
  ServiceBusEndpoint(Options options, BuildContext& context)
      : options_(std::move(options)), context_(context) {}

  std::string uri() const override { return options_.uri; }
  std::string source() const override { return std::string(kScheme) + ":" + source_path(); }
  EndpointTraits traits() const override {
    return {.stable_name = source(),
            .semantics = DeliverySemantics{
                .source = options_.deletes ? DeliverySemantics::Source::forgets
                                           : DeliverySemantics::Source::redelivers,
                .in_order = options_.sessions,
                .channel = options_.sub_queue ? "" : uri(),
                .id_header = "amqp.servicebus.messageId",
                .key_header = options_.sessions ? "amqp.servicebus.sessionId" : "",
                .id = options_.config.expression("messageId"),
                .key = options_.config.expression("sessionId"),
                .obeyed_headers = {"CamelAzureServiceBus", "amqp.servicebus.correlationId"}}};
  }
  SpanFacts fixed_facts(SpanLevel level) const override {
    if (level == SpanLevel::send && options_.operation == Operation::cancel) return {};
    SpanFacts out =
        messaging::facts(level, {.system = "servicebus",
                                 .name = options_.path,
                                 .subscription = options_.config.text("subscriptionName")});
    add_server(out, options_.connect.target.host, options_.connect.target.port);
    return out;
  }
  void note(SpanLevel level, const Exchange& exchange, SpanNotes& notes) const override {
    if (level == SpanLevel::route)
      notes.header(messaging::kMessageId, exchange, "amqp.servicebus.messageId");
  }

  Result<std::unique_ptr<Consumer>> make_consumer() override {
    if (is_topic() && options_.config.text("subscriptionName").empty())
      return wrong("the topic '" + options_.path + "' as a source needs a subscription",
                   "give subscriptionName");
    Options options = source_options();
    if (options.sessions && options.concurrent > kSessionsMax)
      return wrong("a route receives at most 200 sessions at once", "lower maxConcurrentCalls");
    return servicebus::make_consumer(std::move(options), context_);
  }

  DoctorCheck check(EndpointUse use) override {
    return entity_check(use == EndpointUse::source ? source_options() : options_, context_, use);
  }

  Result<std::unique_ptr<Producer>> make_producer() override {
    if (options_.config.has("scheduledEnqueueTime") && options_.operation == Operation::send)
      return wrong("scheduledEnqueueTime has no effect on sendMessages",
                   "add producerOperation=scheduleMessages");
    const SteeringHeader steering[] = {
        {"CamelAzureServiceBusProducerOperation", "write producerOperation at the endpoint"},
        {"amqp.servicebus.", "write messageId, sessionId, subject and so on at the endpoint"}};
    for (const SteeringHeader& header : steering)
      if (const Result<void> plain = refuse_steering(context_, header); !plain)
        return plain.error();
    return with_call_ids(servicebus::make_producer(options_, context_), context_,
                         {.endpoint = uri()},
                         options_.config.has("contentType") ? TypeOf::nothing : TypeOf::items);
  }

 private:
  bool is_topic() const { return options_.config.text("serviceBusType") == "topic"; }
  Options source_options() const {
    Options out = options_;
    out.path = source_path();
    out.uri = source();
    if (out.sub_queue) out.sessions = false;  // dead letters have no sessions
    return out;
  }
  std::string source_path() const {
    std::string out = options_.path;
    if (is_topic()) out += "/Subscriptions/" + options_.config.text("subscriptionName");
    if (options_.config.text("subQueue").starts_with("TRANSFER")) out += "/$Transfer";
    return options_.sub_queue ? out + "/$DeadLetterQueue" : out;
  }

  Options options_;
  BuildContext& context_;
};

Result<std::unique_ptr<Endpoint>> make_endpoint(const Config& config, BuildContext& context) {
  Result<Options> options = read_options(config, context);
  if (!options) return options.error();
  return std::unique_ptr<Endpoint>(
      std::make_unique<ServiceBusEndpoint>(std::move(*options), context));
}

}  // namespace
}  // namespace servicebus

void register_azure_servicebus_connector(Registry& registry) {
  add_usage_rules(
      registry, servicebus::kScheme,
      {.needs = {{OptionSide::source, {"subscriptionName"}, {"serviceBusType=topic"}},
                 {OptionSide::source, {"sessionIdleTimeout"}, {"sessionEnabled=true"}}}});
  ComponentInfo info{servicebus::kScheme, servicebus::endpoint_spec, servicebus::make_endpoint};
  info.pipelining = [](std::string_view) { return Pipelining{.separate_paths = true}; };
  info.message_id_headers = {"amqp.servicebus.messageId", "amqp.servicebus.sequenceNumber"};
  info.cure = {"messageId", "${header[amqp.servicebus.messageId]}", {"serviceBusReceiveMode"}};
  info.sends_list_items = true;
  info.attempts = {"amqp.servicebus.deliveryCount"};
  registry.add(std::move(info));
}

}  // namespace drom
