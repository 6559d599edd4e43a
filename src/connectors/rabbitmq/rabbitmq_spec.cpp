// The options of the bean and of the endpoints.
#include "connectors/rabbitmq/options.hpp"
#include "spi/step_support.hpp"

namespace drom::rabbitmq {
namespace {

OptionSpec one_of(OptionSpec out, std::vector<std::string> values) {
  out.values = std::move(values);
  return out;
}

constexpr int64_t kDay = 86'400'000;
constexpr int64_t kHeldMax =
    600'000;  // the broker closes a channel after 30 minutes without an ack

// Options of both the bean and the endpoint. The endpoint's value wins.
std::vector<OptionSpec> broker_options() {
  std::vector<OptionSpec> out = {
      option("addresses", OptionType::list,
             "Hosts of the broker with their ports, tried in this order (default localhost:5672, "
             "with sslEnabled port 5671).",
             "", "mq1:5672,mq2:5672"),
      option("virtualHost", OptionType::text, "The virtual host (default /).", "", "shop"),
      option("username", OptionType::text, "The user (default guest).", "", "app"),
      option("password", OptionType::text, "The password of the user.", "", "{{env:MQ_PASSWORD}}"),
      option("connectionName", OptionType::text,
             "The name that the broker's lists show for the connection; by default the endpoint.",
             "", "shop-orders"),
      bounded(option("heartbeat", OptionType::duration,
                     "The interval between heartbeats (default 30s); 0 turns them off.", "", "10s"),
              0, 3'600'000),
      bounded(option("connectTimeout", OptionType::duration,
                     "How long a connection to one address may take (default 10s)."),
              1, 3'600'000),
      option("sslEnabled", OptionType::boolean, "Whether the connection uses TLS (default false)."),
      option("sslVerifyHostname", OptionType::boolean,
             "Whether the broker's certificate must name its host (default true)."),
  };
  out[3].secret = true;
  credentials::add_option(out);
  net::add_tls_options(out, net::kSslLocationNames);
  return out;
}

}  // namespace

ConfigSpec broker_spec() {
  ConfigSpec spec;
  spec.name = "drom.rabbitmq";
  spec.title = "RabbitMQ connection factory";
  spec.doc =
      "How to reach a RabbitMQ broker. Endpoints use the only one without naming it, and can "
      "override each of its options.";
  spec.options = broker_options();
  // Options of Spring's connection factory.
  spec.options.push_back({.name = "host", .doc = "One broker, instead of addresses."});
  spec.options.push_back({.name = "port",
                          .type = OptionType::integer,
                          .doc = "The port of that broker.",
                          .minimum = 1,
                          .maximum = 65535});
  spec.options.push_back({.name = "uri",
                          .doc = "One broker as amqp://user:password@host:port/vhost, with TLS as "
                                 "amqps://. The other options override its parts.",
                          .secret = true});
  spec.foreign = {
      {"channelCacheSize", "leave it out"},
      {"connectionTimeout", "write connectTimeout"},
      {"publisherConfirmType", "leave it out: every send waits for its confirm"},
      {"publisherReturns", "leave it out: a message that reaches no queue is an error"},
      {"requestedHeartBeat", "write heartbeat"},
  };
  spec.example =
      "- beans:\n"
      "    - name: broker\n"
      "      type: drom.rabbitmq\n"
      "      properties:\n"
      "        addresses: mq1:5672,mq2:5672\n"
      "        username: app\n"
      "        password: \"{{env:MQ_PASSWORD:guest}}\"\n";
  return spec;
}

ConfigSpec endpoint_spec() {
  ConfigSpec spec;
  spec.name = "rabbitmq";
  spec.title = "RabbitMQ";
  spec.doc =
      "Sends to an exchange of a RabbitMQ broker and takes from its queues (AMQP 0-9-1). A send "
      "succeeds when the broker has confirmed the message and it has reached a queue. A message "
      "is acknowledged after its route, with everything that the route has committed; it may "
      "come again after a crash, so give the receiver an idempotentConsumer. What is declared is "
      "durable and takes further arguments as parameters: arg.queue.NAME, arg.exchange.NAME, "
      "arg.binding.NAME, arg.dlq.NAME (of deadLetterQueue) and arg.consumer.NAME, with Camel's "
      "durable, autoDelete and exclusive among the names.";
  spec.syntax = "rabbitmq:exchangeName";
  spec.consumes = spec.produces = true;
  spec.free_prefixes = {"arg."};
  spec.foreign = {
      {"asyncConsumer", "write concurrentConsumers=N to work on several messages at once"},
      {"autoStartup", "write autoStartup at the route"},
      {"bridgeErrorHandler",
       "leave it out: /health/ready and the log tell what the broker refuses"},
      {"exceptionHandler", "leave it out: /health/ready and the log tell what the broker refuses"},
      {"maxConcurrentConsumers", "write concurrentConsumers=N"},
      {"maximumRetryAttempts", "give the route an errorHandler with maximumRedeliveries"},
      {"messageConverter", "write a marshal, unmarshal or convertBodyTo step"},
      {"messageListenerContainerType", "leave it out"},
      {"messagePropertiesConverter", "leave it out: headers keep their types"},
      {"noLocal", "leave it out: RabbitMQ delivers such messages all the same"},
      {"retry", "give the route an errorHandler with maximumRedeliveries"},
      {"usePublisherConnection", "leave it out: sends always have a connection of their own"},
      // Options of camel-rabbitmq, which Camel 4 no longer has.
      {"autoAck", "leave it out: a message is acknowledged when its route has ended"},
      {"autoDelete", "write arg.queue.autoDelete and arg.exchange.autoDelete"},
      {"automaticRecoveryEnabled", "leave it out: connections are always made anew"},
      {"bridgeEndpoint", "leave it out: no header chooses exchange or routing key"},
      {"connectionTimeout", "write connectTimeout"},
      {"declare", "write autoDeclare or autoDeclareProducer"},
      {"durable", "write arg.queue.durable and arg.exchange.durable"},
      {"guaranteedDeliveries", "leave it out: a message that reaches no queue is an error"},
      {"hostname", "write addresses=HOST:PORT"},
      {"networkRecoveryInterval", "leave it out: connections are always made anew"},
      {"passive", "write autoDeclare=false"},
      {"portNumber", "write addresses=HOST:PORT"},
      {"prefetchEnabled", "write prefetchCount=N"},
      {"publisherAcknowledgements", "leave it out: every send waits for its confirm"},
      {"publisherAcknowledgementsTimeout", "write confirmTimeout"},
      {"queue", "write queues=NAME"},
      {"reQueue", "write rejectAndDontRequeue=false"},
      {"requestTimeout", "write replyTimeout"},
      {"requestedHeartbeat", "write heartbeat"},
      {"skipExchangeDeclare", "write skipDeclareExchange"},
      {"skipQueueBind", "write skipBindQueue"},
      {"skipQueueDeclare", "write skipDeclareQueue"},
      {"sslProtocol", "write sslEnabled=true"},
      {"threadPoolSize", "write concurrentConsumers=N"},
      {"topologyRecoveryEnabled", "leave it out: what is declared is declared at every connect"},
      {"vhost", "write virtualHost=NAME"},
  };
  using enum OptionType;
  OptionSpec exchange = option("exchangeName", text,
                               "The exchange; `default` is the broker's own, which routes by queue "
                               "name.",
                               "", "orders");
  exchange.required = exchange.path = true;
  spec.options = {
      exchange,
      option("connectionFactory", reference,
             "The drom.rabbitmq bean with the broker; not needed when there is only one.", "",
             "#broker"),
      option("routingKey", text,
             "From: the keys that bind the queues, separated by commas. To: the key of each "
             "message, with simple expressions.",
             "", "order.${header.region}"),
      one_of(option("exchangeType", enumeration, "The type of a declared exchange.", "direct"),
             {"direct", "topic", "fanout", "headers"}),
      option("queues", list,
             "From: the queues to take from; without them, one of its own for as long as it is "
             "connected, so that every process gets every message.",
             "", "orders,returns"),
      option("autoDeclare", boolean,
             "From: whether exchange, queues and bindings are declared at every connect.", "true"),
      option("autoDeclareProducer", boolean,
             "To: whether the exchange is declared at every connect.", "false"),
      option("skipDeclareExchange", boolean, "Whether the exchange is left as it is.", "false"),
      option("skipDeclareQueue", boolean, "Whether the queues are left as they are.", "false"),
      option("skipBindQueue", boolean, "Whether the bindings are left as they are.", "false"),
      option(
          "deadLetterExchange", text,
          "Where a declared queue sends dead messages; it is declared too. Give deadLetterQueue, "
          "or bind a queue yourself: what reaches none is lost.",
          "", "orders.dead"),
      one_of(option("deadLetterExchangeType", enumeration, "The type of deadLetterExchange.",
                    "direct"),
             {"direct", "topic", "fanout", "headers"}),
      option("deadLetterQueue", text, "A queue to declare and bind to deadLetterExchange.", "",
             "orders.dead"),
      option("deadLetterRoutingKey", text,
             "The key of dead messages; by default deadLetterQueue, and without that their own.",
             "", "dead"),
      bounded(
          option("prefetchCount", integer,
                 "From: how many unacknowledged messages of each queue the broker hands out; at "
                 "least concurrentConsumers, and by default 64 of quorum queues.",
                 "250"),
          1, 65535),
      bounded(option("concurrentConsumers", integer,
                     "From: how many messages the route works on at once; more than one gives up "
                     "their order.",
                     "1"),
              1, 65535),
      option("exclusive", boolean, "From: whether nobody else may take from the queues.", "false"),
      one_of(option("acknowledgeMode", enumeration,
                    "From: AUTO acknowledges when the route has ended; there is no other mode.",
                    "AUTO"),
             {"AUTO"}),
      option("rejectAndDontRequeue", boolean,
             "From: whether a failed message is rejected, so that the broker dead-letters or "
             "drops it; false puts it back. By default one that cannot succeed is rejected when "
             "its queue was declared with deadLetterExchange, and everything else is put back. "
             "An outage of the route's target rejects nothing."),
      option("disableReplyTo", boolean,
             "From: whether no reply is sent to messages that ask for one.", "false"),
      bounded(
          option("requeueDelay", duration,
                 "From: how long a failed message is held before it is put back; up to 16 times "
                 "as long while nothing succeeds, and longer each time, up to 2m, when the "
                 "queue counts deliveries.",
                 "1s"),
          0, kHeldMax),
      bounded(option("retryDelay", duration, "From: Camel's name of requeueDelay."), 0, kHeldMax),
      option(
          "testConnectionOnStartup", boolean,
          "Whether a broker that cannot be reached stops the start; otherwise it is tried again.",
          "false"),
      option("messageId", expression,
             "To: the message id; by default the id of the call, such as an event id."),
      option("type", expression,
             "To: the type property; by default the type of the event that an outbox relays.", "",
             "OrderPlaced"),
      option("contentType", expression,
             "To: the content type; by default the header Content-Type, or what fits the body.", "",
             "application/json"),
      option("correlationId", expression, "To: the correlation id.", "", "${header.order}"),
      option("replyTo", expression,
             "To: where a receiver may answer; not for an exchange "
             "that waits for the reply (InOut).",
             "", "orders.replies"),
      option("expiration", expression,
             "To: how long a message may wait in its queue before it is dead: a duration (10m, or "
             "milliseconds), or the moment as an ISO 8601 text or milliseconds since 1970.",
             "", "60000"),
      option("priority", expression, "To: the priority, 0 to 255.", "", "5"),
      option("persistent", boolean, "To: whether the broker keeps messages on disk.", "true"),
      option("timestamp", boolean, "To: whether the time of sending goes with it.", "true"),
      option("mandatory", boolean,
             "To: whether a message that reaches no queue comes back; false loses it silently.",
             "true"),
      one_of(option("unroutable", enumeration,
                    "To: what becomes of a message that reached no queue: fail, with a permanent "
                    "error; park, in parkQueue; drop, which counts as sent.",
                    "fail"),
             {"fail", "park", "drop"}),
      option("parkQueue", text,
             "To: the durable queue for unroutable messages, declared when unroutable=park; by "
             "default the exchange and .unroutable.",
             "", "orders.unroutable"),
      one_of(
          option("confirm", enumeration,
                 "To: a send waits for the broker's confirm; there is no other mode.", "enabled"),
          {"enabled", "auto"}),
      option("allowNullBody", boolean,
             "To: whether an exchange without a body is sent, as an empty message; otherwise it "
             "fails.",
             "true"),
      bounded(option("confirmWindow", integer,
                     "To: how many messages may wait for the broker's confirm at once.", "1000"),
              1, 100'000),
      bounded(option("confirmTimeout", duration, "To: how long a send may take until its confirm.",
                     "30s"),
              1, kDay),
      bounded(option("replyTimeout", duration,
                     "To: how long an InOut exchange waits for its reply.", "30s"),
              1, kDay),
      option("transacted", boolean,
             "To: whether a send inside a transacted block waits for the commit; false sends at "
             "once.",
             "true"),
  };
  for (OptionSpec& shared : broker_options()) spec.options.push_back(std::move(shared));
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: rabbitmq:orders\n"
      "      parameters: {queues: orders.new, routingKey: order.placed, arg.queue.x-queue-type: "
      "quorum}\n"
      "      steps:\n"
      "        - to: \"rabbitmq:invoices?routingKey=new\"\n";
  return spec;
}

}  // namespace drom::rabbitmq
