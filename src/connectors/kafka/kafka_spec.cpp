#include "connectors/kafka/kafka_login.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "connectors/kafka/kafka_serde.hpp"
#include "credentials/login.hpp"
#include "net/stream/tls_options.hpp"
#include "spi/envelope.hpp"
#include "spi/option_sides.hpp"
#include "spi/step_support.hpp"

namespace drom::kafka {
namespace {

constexpr int64_t kMinute = 60'000;
constexpr int64_t kHour = 60 * kMinute;
constexpr int64_t kDay = 24 * kHour;

OptionSpec text(std::string name, std::string doc, std::string example = {}) {
  return {.name = std::move(name), .doc = std::move(doc), .example = std::move(example)};
}
OptionSpec wait(std::string name, std::string doc, std::string fallback, int64_t minimum = 1,
                int64_t maximum = kDay) {
  return number_option(std::move(name), std::move(doc), std::move(fallback), minimum, maximum,
                       OptionType::duration);
}
OptionSpec size(std::string name, std::string doc, std::string fallback, int64_t minimum,
                int64_t maximum = 1'000'000'000) {
  return number_option(std::move(name), std::move(doc), std::move(fallback), minimum, maximum,
                       OptionType::size);
}
OptionSpec choice(std::string name, std::string doc, std::string fallback,
                  std::vector<std::string> values) {
  return enum_option(std::move(name), std::move(values), std::move(doc), std::move(fallback));
}

std::vector<OptionSpec> security_options() {
  return {
      choice("securityProtocol", "How the connection is secured.", "PLAINTEXT",
             {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}),
      choice("saslMechanism",
             "How a SASL connection authenticates. OAUTHBEARER takes its token from the oauth "
             "options, credentialsProvider or saslPassword.",
             "PLAIN", {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "GSSAPI", "OAUTHBEARER"}),
      text("saslUsername", "The SASL user (PLAIN and SCRAM)."),
      secret("saslPassword", "The password of the SASL user."),
      text("oauthTokenEndpointUri",
           "OAUTHBEARER: the token endpoint of OAuth 2.0 client credentials.",
           "https://login.example.com/token"),
      text("oauthClientId", "The client at that endpoint."),
      secret("oauthClientSecret", "The secret of that client."),
      text("oauthScope", "The scope that the token is asked for."),
      choice("sslEndpointIdentificationAlgorithm",
             "Whether the certificate of a broker must be for its host name; none switches that "
             "off.",
             "https", {"https", "none"}),
  };
}

std::vector<OptionSpec> network_options() {
  return {
      text("clientId", "The name under which the brokers know this client.", "shop"),
      for_target(wait("requestTimeoutMs", "How long a broker may take to acknowledge a record.",
                      "30s", 1, 15 * kMinute)),
      wait("socketTimeoutMs", "How long any other request to a broker may take.", "60s", 10,
           5 * kMinute),
      wait("metadataMaxAgeMs",
           "The longest time between two refreshes of topics and partitions; a refresh finds new "
           "topics that match a pattern.",
           "5m", 1, kHour),
      wait("reconnectBackoffMs", "The pause before a lost connection is tried again.", "100ms", 0,
           kHour),
      wait("reconnectBackoffMaxMs", "The longest such pause; it doubles with every failure.", "1s",
           0, kHour),
      for_target(number_option(
          "maxInFlight",
          "Requests to one broker that may be unanswered at once (producer); more than 1 gives up the order per key, and runs as 1 unless "
          "enableIdempotence=false.",
          "1", 1, 1'000'000)),
      {.name = "additionalProperties",
       .type = OptionType::list,
       .doc = "Settings of librdkafka, `name=value`; they are applied last and override the "
              "options.",
       .example = "socket.nagle.disable=true,fetch.error.backoff.ms=100"},
  };
}

std::vector<OptionSpec> shared_consumer_options() {
  return {
      text("groupId", "The consumer group; a source must have one.", "billing"),
      choice(
          "autoOffsetReset",
          "Where a group begins in a partition that it has no committed offset for; none and error "
          "fail there.",
          "earliest", {"latest", "earliest", "none", "error"}),
      text("groupInstanceId",
           "Makes this member static: it keeps its partitions over a restart within the session "
           "timeout. Unique within the group."),
      wait("sessionTimeoutMs",
           "After this time without a heartbeat the group reassigns the consumer's "
           "partitions.",
           "45s", 1, kHour),
      wait("heartbeatIntervalMs", "How often the consumer sends a heartbeat to its group.", "3s", 1,
           kHour),
      wait("maxPollIntervalMs",
           "After this time without a poll the group reassigns the consumer's partitions; "
           "polling continues while a route is slow.",
           "5m"),
      choice("partitionAssignmentStrategy",
             "How the partitions are shared among the members; all of a group must agree.", "range",
             {"range", "roundRobin", "cooperativeSticky"}),
      choice("isolationLevel", "Whether records of transactions that did not commit are seen.",
             "read_committed", {"read_committed", "read_uncommitted"}),
  };
}

std::vector<OptionSpec> shared_producer_options() {
  return {
      choice("acks",
             "Which replicas must have a record before it counts as sent: all (-1), which is safe, "
             "leader (1) or none (0).",
             "all", {"all", "-1", "1", "0", "leader", "none"}),
      flag("enableIdempotence",
           "Whether the broker recognises the client's retries, so that they neither duplicate "
           "nor reorder records; needs acks=all.",
           "true"),
      number_option("retries", "How often a record is tried again within messageTimeoutMs.",
                    "2147483647", 0, 2147483647),
      wait("lingerMs",
           "How long a request waits for more records; those that come while another one is "
           "under way are collected in any case.",
           "0ms", 0, 15 * kMinute),
      size("batchSize", "The size at which a request goes out at once.", "1000000", 1),
      choice("compressionType", "How requests are compressed.", "none",
             {"none", "gzip", "snappy", "lz4", "zstd"}),
      wait("messageTimeoutMs", "After this time without an acknowledgement a send has failed.",
           "2m"),
      wait("transactionTimeoutMs",
           "How long a transaction may be open: from the first send of an exchange to its end. The "
           "broker aborts one that takes longer, and allows 15 minutes at most unless it is told "
           "otherwise.",
           "1m", 1000),
      size("maxRequestSize", "The largest record; the broker has a limit of its own.", "1048576",
           1000),
      size("bufferMemorySize",
           "The memory for records that wait to be sent, at least maxRequestSize; a full buffer "
           "makes the route wait.",
           "32MB", 1024),
  };
}

std::vector<OptionSpec> consumer_options() {
  return {
      flag("enableAutoCommit",
           "Whether offsets are committed when their records are done. With false they are "
           "committed only on a route with a transacted block; on others every start reads again "
           "from where the group began.",
           "true"),
      wait("autoCommitIntervalMs",
           "How long commits are collected; a crash repeats what was done in that time.", "100ms",
           0),
      flag("batching",
           "Batch mode: up to maxPollRecords records become one exchange, its body the list of "
           "their bodies. Without it every record is an exchange.",
           "false"),
      number_option(
          "maxPollRecords",
          "How many records one poll takes at most: of a batch in batch mode, else of those that "
          "may share a transaction (2000 there, unless this or window is given). 0 is the "
          "default.",
          "500", 0, 100'000),
      wait("batchingIntervalMs",
           "Batch mode: how long to wait for a batch to be full after its first record came.",
           "0ms", 0),
      wait("pollTimeoutMs", "How long one poll waits for records.", "1s", 0),
      flag("breakOnFirstError",
           "Whether a failed record holds up the later ones of its partition until it is done; "
           "else they pass it. It is tried again in both cases, and never skipped.",
           "true"),
      wait("retryBackoffMs", "The pause before a failed record is tried again; it doubles.", "1s"),
      wait("retryBackoffMaxMs", "The longest such pause.", "30s"),
      text("seekTo",
           "Where the first poll of each partition begins, whatever was committed: beginning, "
           "end, an offset, or a time as 2026-12-01T00:00:00Z.",
           "beginning"),
      size("fetchMinBytes", "How much a broker collects before it answers a fetch request.", "1", 1,
           100'000'000),
      wait("fetchWaitMaxMs", "How long it collects at most.", "500ms", 0, 5 * kMinute),
      size("maxPartitionFetchBytes", "How much of a partition one answer holds.", "1048576", 1),
      flag("topicIsPattern", "Whether the topic is a regular expression over topic names.",
           "false"),
      {.name = "partitionNumber",
       .type = OptionType::list,
       .doc = "Source: these partitions instead of those that the group would assign. Target: "
              "the one partition to write to.",
       .example = "0,1",
       .side = OptionSide::both},
      number_option(
          "consumersCount",
          "How many records are worked on at once. Records of one key keep their order, and so "
          "do those without a key of one partition.",
          "1", 1, 1000),
      number_option(
          "window",
          "How many records may be taken from the broker and unfinished; a route that only "
          "waits in its last send works on this many at once.",
          "1000", 1, 1'000'000),
      size("windowBytes",
           "How many bytes these records may have together; at this limit no more are taken.",
           "64MB", 1),
  };
}

std::vector<OptionSpec> producer_options() {
  return {
      {.name = "key",
       .type = OptionType::expression,
       .doc =
           "Key of the record; records of one key stay in one partition, in order. A list, for a "
           "body that is a list, has the key of each. Without this option it is the header "
           "kafka.key (CamelKafkaKey), else that of the event that an outbox relays, else the "
           "group, session or key of a message from another broker.",
       .example = "${header.orderId}"},
      {.name = "partitionKey",
       .type = OptionType::expression,
       .doc = "Number of the partition to write to; overrides the key. Without this option it is "
              "the header CamelKafkaPartitionKey, if a step has set it.",
       .example = "${header.partition}"},
      {.name = "overrideTopic",
       .type = OptionType::expression,
       .doc = "The topic of each message; if it is empty, that of the URI. Faster than toD, which "
              "sends one message at a time.",
       .example = "${header.topic}"},
      {.name = "overrideTimestamp",
       .type = OptionType::expression,
       .doc =
           "The time of each record, also as milliseconds since 1970; if it is empty, that of the send.",
       .example = "${header[outbox.createdAt]}"},
      choice("nullBody", "What a message without a body becomes: a tombstone or an empty record.",
             "tombstone", {"tombstone", "empty"}),
      for_both(envelope::keep_option(
          "Source: steps read the latest value of a repeated header, and each part of a batch has the headers and the key of its record. Target: a record keeps the timestamp that it was received with.")),
      for_both(flag(
          "recordMetadata",
          "Target: whether kafka.sent.topic, .partition, .offset and .timestamp are set after the "
          "send. Source in batch mode: whether the header kafka.records lists topic, partition, "
          "offset, timestamp, key and headers of every record.",
          "false")),
      {.name = "transacted",
       .type = OptionType::boolean,
       .doc = "true: what an exchange sends to Kafka is one Kafka transaction, which is committed "
              "when the exchange succeeds and aborted when it fails; it needs acks=all. false: a "
              "send inside a transacted block does not wait for its commit. Without this option it "
              "waits, and there is no Kafka transaction."},
      text("transactionalIdPrefix",
           "As transacted=true, with transactional ids that begin with this text. It must differ "
           "between processes, and should stay the same when a process starts again; without it "
           "the ids are new at every start.",
           "enrich-1"),
  };
}

// Aliases and no-op settings, accepted for compatibility with Camel routes.
std::vector<OptionSpec> camels_options() {
  const char* const serde =
      "Confluent's classes use the schema registry. Kafka's own leave texts and bytes unchanged.";
  const std::vector<std::string> readers = serde_classes("Deserializer");
  const std::vector<std::string> writers = serde_classes("Serializer");
  return {
      for_target(
          choice("requestRequiredAcks", "Camel's name of acks.", "", {"all", "-1", "1", "0"})),
      for_target(choice("compressionCodec", "Camel's name of compressionType.", "",
                        {"none", "gzip", "snappy", "lz4", "zstd"})),
      {.name = "transactionalId",
       .doc = "Camel's name of transactionalIdPrefix.",
       .side = OptionSide::target},
      {.name = "transactionIdPrefix",
       .doc = "redb.Route's name of transactionalIdPrefix.",
       .side = OptionSide::target},
      {.name = "autoCommitEnable",
       .type = OptionType::boolean,
       .doc = "Camel's name of enableAutoCommit.",
       .side = OptionSide::source},
      for_source(choice("keyDeserializer", serde, "", readers)),
      for_source(choice("valueDeserializer", serde, "", readers)),
      for_target(choice("keySerializer", serde, "", writers)),
      for_target(choice("valueSerializer", serde, "", writers)),
      for_both(text("schemaRegistryURL",
                    "The registry of Confluent's classes; several with commas.",
                    "http://localhost:8081")),
      for_both(text(
          "valueSchema",
          "A schema file. A target writes it instead of the subject's latest version; a source "
          "converts each value to it.",
          "order.avsc")),
      for_both(text("keySchema", "The same for keys.")),
      for_source(flag(
          "allowManualCommit",
          "Offsets are committed when their records are done, also with enableAutoCommit=false. "
          "Camel's beans ManualCommit and BatchManualCommit then exist, and do nothing.",
          "false")),
      for_both(text("kafkaManualCommitFactory", "Has no effect: see allowManualCommit.")),
      for_both(choice("pollOnError", "Has no effect: what cannot be read is tried again.", "",
                      {"ERROR_HANDLER", "RECONNECT", "RETRY"})),
      for_both(flag("specificAvroReader",
                    "Has no effect: valueSchema replaces the generated class.", "")),
  };
}

std::vector<ForeignOption> foreign_options() {
  std::vector<ForeignOption> out = {
      {"batchWithIndividualHeaders", "leave it out: all records of a list get the same headers"},
      {"deliveryTimeoutMs", "write messageTimeoutMs"},
      {"fetchMaxBytes", "write maxPartitionFetchBytes, or windowBytes"},
      {"headerFilterStrategy", "leave it out, and use removeHeaders before the send"},
      {"maxInFlightRequest", "write maxInFlight"},
      {"partitionAssignor", "write partitionAssignmentStrategy"},
      {"producerBatchSize", "write batchSize"},
      {"sslContextParameters", "write sslCaLocation, sslCertificateLocation and sslKeyLocation"},
      {"sslEndpointAlgorithm", "write sslEndpointIdentificationAlgorithm"},
      {"sslTruststorePassword", "leave it out: sslTruststoreLocation is a PEM file"},
      {"useIterator", "leave it out: a list as body is a record for each element"},
  };
  for (const char* const name : {"bridgeErrorHandler",
                                 "checkCrcs",
                                 "commitTimeoutMs",
                                 "connectionMaxIdleMs",
                                 "consumerRequestTimeoutMs",
                                 "createConsumerBackoffInterval",
                                 "createConsumerBackoffMaxAttempts",
                                 "exceptionHandler",
                                 "groupProtocol",
                                 "headerDeserializer",
                                 "headerSerializer",
                                 "interceptorClasses",
                                 "kafkaClientFactory",
                                 "kerberosBeforeReloginMinTime",
                                 "kerberosConfigLocation",
                                 "kerberosInitCmd",
                                 "kerberosPrincipalToLocalRules",
                                 "kerberosRenewJitter",
                                 "kerberosRenewWindowFactor",
                                 "maxBlockMs",
                                 "metricReporters",
                                 "metricsSampleWindowMs",
                                 "noOfMetricsSample",
                                 "offsetRepository",
                                 "partitioner",
                                 "partitionerIgnoreKeys",
                                 "preValidateHostAndPort",
                                 "queueBufferingMaxMessages",
                                 "receiveBufferBytes",
                                 "saslKerberosServiceName",
                                 "sendBufferBytes",
                                 "shutdownTimeout",
                                 "sslCipherSuites",
                                 "sslEnabledProtocols",
                                 "sslKeymanagerAlgorithm",
                                 "sslProtocol",
                                 "sslProvider",
                                 "sslTrustmanagerAlgorithm",
                                 "subscribeConsumerBackoffInterval",
                                 "subscribeConsumerBackoffMaxAttempts",
                                 "subscribeConsumerTopicMustExists",
                                 "synchronous",
                                 "workerPool",
                                 "workerPoolCoreSize",
                                 "workerPoolMaxSize"})
    out.push_back(
        {name,
         "leave it out; `drom doc kafka` has what there is, and additionalProperties take "
         "the settings of librdkafka"});
  return out;
}

void append(std::vector<OptionSpec>& to, std::vector<OptionSpec> from) {
  for (OptionSpec& option : from) to.push_back(std::move(option));
}

std::vector<OptionSpec> shared_options(std::string brokers_fallback) {
  OptionSpec brokers;
  brokers.name = "brokers";
  brokers.doc = "Where to find the cluster: host:port, several with commas.";
  brokers.fallback = std::move(brokers_fallback);
  brokers.example = "kafka-1:9092,kafka-2:9092";
  std::vector<OptionSpec> out = {for_both(std::move(brokers))};
  add_group(out, OptionSide::both, security_options());
  credentials::add_option(out);
  net::add_tls_options(out, net::kSslLocationNames);
  add_group(out, OptionSide::both, network_options());
  add_group(out, OptionSide::source, shared_consumer_options());
  add_group(out, OptionSide::target, shared_producer_options());
  return out;
}

}  // namespace

ConfigSpec endpoint_spec() {
  ConfigSpec spec;
  spec.name = "kafka";
  spec.title = "Kafka";
  spec.doc =
      "Topics of Apache Kafka. As a source, offsets are committed only up to the first record that "
      "is not done, after its unit of work; a record whose route fails is tried again in place, "
      "while the consumer stays in its group. As a target, a send has succeeded when the broker "
      "has acknowledged it; the producer is idempotent. With transactionalIdPrefix, reading, "
      "processing and writing are one Kafka transaction. Parameters additionalProperties.NAME "
      "are settings of librdkafka.";
  spec.syntax = "kafka:topic";
  spec.consumes = spec.produces = true;
  spec.options = {
      {.name = "topic",
       .doc = "Name of the topic; a source takes several with commas.",
       .example = "orders",
       .required = true,
       .path = true},
      {.name = "connectionFactory",
       .type = OptionType::reference,
       .doc = "Bean of type drom.kafka whose options apply where the endpoint has none; not "
              "needed when there is only one and the endpoint does not set brokers itself.",
       .example = "cluster",
       .side = OptionSide::both},
  };
  append(spec.options, shared_options(""));
  add_group(spec.options, OptionSide::source, consumer_options());
  add_group(spec.options, OptionSide::target, producer_options());
  append(spec.options, camels_options());
  add_group(spec.options, OptionSide::both, camels_login_options());
  spec.free_prefixes = {std::string(kEachSetting)};
  spec.foreign = foreign_options();
  spec.example =
      "- route:\n"
      "    from:\n"
      "      uri: kafka:orders\n"
      "      parameters: {brokers: \"localhost:9092\", groupId: billing}\n"
      "      steps:\n"
      "        - to:\n"
      "            uri: kafka:invoices\n"
      "            parameters: {brokers: \"localhost:9092\", key: \"${header[kafka.key]}\"}\n";
  return spec;
}

ConfigSpec bean_spec() {
  ConfigSpec spec;
  spec.name = "drom.kafka";
  spec.title = "Kafka connection factory";
  spec.doc =
      "What the kafka: endpoints of one cluster share: brokers, security, and defaults for sources "
      "and targets. An endpoint uses the only one, or the one that connectionFactory names, and "
      "overrides it option by option.";
  spec.options = shared_options("localhost:9092");
  spec.free_prefixes = {std::string(kEachSetting)};
  spec.example =
      "- beans:\n"
      "    - name: cluster\n"
      "      type: drom.kafka\n"
      "      properties:\n"
      "        brokers: kafka-1:9092,kafka-2:9092\n"
      "        securityProtocol: SASL_SSL\n"
      "        saslMechanism: SCRAM-SHA-512\n"
      "        saslUsername: shop\n"
      "        saslPassword: \"{{env:KAFKA_PASSWORD}}\"\n";
  return spec;
}

}  // namespace drom::kafka
