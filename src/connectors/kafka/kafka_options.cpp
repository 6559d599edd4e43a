#include "connectors/kafka/kafka_options.hpp"

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <array>

#include "base/text.hpp"
#include "base/to_number.hpp"
#include "connectors/kafka/kafka_delivery.hpp"
#include "connectors/kafka/kafka_login.hpp"
#include "connectors/kafka/kafka_serde.hpp"
#include "credentials/login.hpp"
#include "net/stream/tls_options.hpp"
#include "spi/envelope.hpp"

namespace drom::kafka {
namespace {

// Settings that users cannot override, because the connector's guarantees depend on them.
struct Reserved {
  std::string_view name;
  const char* instead;
};
constexpr std::array kReserved = {
    Reserved{"bootstrap.servers", "write brokers"},
    Reserved{"enable.auto.commit", "write enableAutoCommit; the route commits what is done"},
    Reserved{"enable.auto.offset.store", "leave it out: the route commits what is done"},
    Reserved{"enable.partition.eof", "leave it out"},
    Reserved{"group.id", "write groupId"},
    Reserved{"transaction.timeout.ms", "write transactionTimeoutMs"},
    Reserved{"transactional.id", "write transactionalIdPrefix"},
};

Result<Login> read_login(const Reader& r, const Config& config, const std::string& uri) {
  Login out{
      r.text("securityProtocol"), r.text("saslMechanism"), {}, {}, r.given("securityProtocol")};
  // Confluent writes SASL_SSL://host:9092. librdkafka drops a broker with another protocol than its own.
  const std::string& brokers = r.text("brokers");
  if (const std::string named = brokers.substr(0, brokers.find("://"));
      !out.protocol_given && is_among(named, {"SSL", "SASL_SSL", "SASL_PLAINTEXT"})) {
    out.protocol = named;
    out.protocol_given = true;
  }
  if (r.has("saslUsername")) out.username = r.text("saslUsername");
  if (r.has("saslPassword")) out.password = r.text("saslPassword");
  if (Result<void> read = read_camels_login(config, out); !read) return read.error();
  if (r.has(credentials::kOption)) {
    if (!out.protocol.starts_with("SASL") || out.mechanism == "GSSAPI")
      return Error(ErrorKind::config, uri + ": credentialsProvider has no effect with this login",
                   "set saslAuthType to OAUTH, AWS_MSK_IAM, PLAIN or one of SCRAM");
    // librdkafka demands both when a client is made. They are replaced before it connects.
    out.username = out.username.value_or("-");
    out.password = out.password.value_or("-");
  }
  if (out.protocol.starts_with("SASL") && out.mechanism != "GSSAPI" && out.mechanism != kBearer &&
      (!out.username || !out.password))
    return Error(ErrorKind::config, uri + " lacks saslUsername or saslPassword",
                 "securityProtocol " + out.protocol + " needs both");
  return out;
}

Settings common_settings(const Reader& r, const net::ClientTls& tls, const Login& login) {
  Settings out = {
      {"bootstrap.servers", r.text("brokers")},
      {"security.protocol", login.protocol},
      {"socket.timeout.ms", r.ms("socketTimeoutMs")},
      {"topic.metadata.refresh.interval.ms", r.ms("metadataMaxAgeMs")},
      {"reconnect.backoff.ms", r.ms("reconnectBackoffMs")},
      {"socket.nagle.disable", "true"},
      {"log_level", "0"},  // problems arrive as error events
  };
  out.emplace_back(
      "reconnect.backoff.max.ms",
      std::to_string(
          std::max(r.duration("reconnectBackoffMaxMs"), r.duration("reconnectBackoffMs")).count()));
  // Event Hubs drops a connection after 240 idle seconds, without a word.
  if (r.text("brokers").find(".servicebus.") != kNone)
    out.emplace_back("connections.max.idle.ms", "180000");
  if (r.has("clientId")) out.emplace_back("client.id", r.text("clientId"));
  for (const auto& [setting, value] : {std::pair("ssl.ca.location", tls.ca_file),
                                       std::pair("ssl.certificate.location", tls.certificate_file),
                                       std::pair("ssl.key.location", tls.key_file),
                                       std::pair("ssl.key.password", tls.key_password)})
    if (!value.empty()) out.emplace_back(setting, value);
  out.insert(out.end(), login.stores.begin(), login.stores.end());
  if (login.protocol.ends_with("SSL"))
    out.emplace_back("ssl.endpoint.identification.algorithm",
                     r.text("sslEndpointIdentificationAlgorithm"));
  if (login.protocol.starts_with("SASL")) {
    out.emplace_back("sasl.mechanisms", login.mechanism);
    if (login.mechanism.starts_with("SCRAM") && rd_kafka_version() < kScramSince)
      out.emplace_back("debug", kFeatureLog);
    if (login.username) out.emplace_back("sasl.username", *login.username);
    if (login.password) out.emplace_back("sasl.password", *login.password);
  }
  return out;
}

void consumer_settings(const Reader& r, const Config& config, Settings& out) {
  const std::string& strategy = r.text("partitionAssignmentStrategy");
  out.insert(
      out.end(),
      {
          {"group.id", r.text("groupId")},
          {"enable.auto.commit", "false"},
          {"enable.auto.offset.store", "false"},
          {"enable.partition.eof", "true"},
          {"session.timeout.ms", r.ms("sessionTimeoutMs")},
          {"heartbeat.interval.ms", r.ms("heartbeatIntervalMs")},
          {"max.poll.interval.ms", r.ms("maxPollIntervalMs")},
          {"isolation.level", r.text("isolationLevel")},
          {"auto.offset.reset",
           r.text("autoOffsetReset") == "none" ? "error" : r.text("autoOffsetReset")},
          {"partition.assignment.strategy", strategy == "roundRobin"          ? "roundrobin"
                                            : strategy == "cooperativeSticky" ? "cooperative-sticky"
                                                                              : "range"},
          // librdkafka's prefetch limits, across all partitions.
          {"queued.min.messages", "50000"},
          {"queued.max.messages.kbytes", "32768"},
          {"fetch.message.max.bytes", std::to_string(config.integer("maxPartitionFetchBytes"))},
          {"fetch.min.bytes", std::to_string(config.integer("fetchMinBytes"))},
          {"fetch.wait.max.ms", std::to_string(config.duration("fetchWaitMaxMs").count())},
          {"fetch.error.backoff.ms", "200"},
      });
  // Older versions sleep for a second when their queue is full: see
  // Subscription::look_after_fetching().
  if (rd_kafka_version() >= kQueueBackoffSince) out.emplace_back("fetch.queue.backoff.ms", "10");
  if (r.has("groupInstanceId")) out.emplace_back("group.instance.id", r.text("groupInstanceId"));
}

void producer_settings(const Reader& r, const Delivery& delivery, const Options& options,
                       Settings& out) {
  // A record that is larger than the buffer would wait indefinitely.
  const int64_t buffer = std::max(r.integer("bufferMemorySize"), r.integer("maxRequestSize"));
  out.insert(out.end(),
             {
                 {"acks", delivery.acks},
                 {"enable.idempotence", delivery.idempotent ? "true" : "false"},
                 {"message.send.max.retries", std::to_string(delivery.retries)},
                 {"linger.ms", r.ms("lingerMs")},
                 {"batch.size", std::to_string(r.integer("batchSize"))},
                 {"compression.type", r.text("compressionType", "compressionCodec")},
                 {"message.timeout.ms", r.ms("messageTimeoutMs")},
                 // A topic that is not there is an error after this time.
                 {"topic.metadata.propagation.max.ms", "5000"},
                 {"request.timeout.ms", r.ms("requestTimeoutMs")},
                 {"message.max.bytes", std::to_string(r.integer("maxRequestSize"))},
                 {"max.in.flight.requests.per.connection", std::to_string(delivery.max_in_flight)},
                 {"queue.buffering.max.kbytes", std::to_string((buffer + 1023) / 1024)},
                 {"queue.buffering.max.messages", "100000"},
                 // Maps keys to the same partitions as the Java client.
                 {"partitioner", "murmur2_random"},
             });
  if (options.transaction_prefix.empty()) return;
  const milliseconds limit = options.transaction_timeout;
  const auto within = [&](const char* name) {
    return std::to_string(std::min(r.duration(name), limit).count());
  };
  out.emplace_back("transaction.timeout.ms", std::to_string(limit.count()));
  out.emplace_back("message.timeout.ms", within("messageTimeoutMs"));
  out.emplace_back("socket.timeout.ms", within("socketTimeoutMs"));
}

Result<Settings> additional(const Reader& r, const Config& config,
                            const ConnectionFactory* factory) {
  Settings out;
  for (const std::string& entry : r.list("additionalProperties")) {
    const size_t at = entry.find('=');
    if (at == std::string::npos || at == 0)
      return Error(ErrorKind::config, "additionalProperties holds an entry without '='",
                   "write name=value, as in socket.nagle.disable=true");
    out.emplace_back(entry.substr(0, at), entry.substr(at + 1));
  }
  for (const auto& [name, value] : config.extra())
    out.emplace_back(name.substr(kEachSetting.size()), value);
  if (factory)  // first, so that those of the endpoint win
    for (const auto& [name, value] : factory->config.extra())
      out.emplace(out.begin(), name.substr(kEachSetting.size()), value);
  for (const auto& [name, value] : out) {
    const auto* const ours = std::ranges::find(kReserved, name, &Reserved::name);
    if (ours != kReserved.end())
      return Error(ErrorKind::config, "additionalProperties may not set '" + name + "'",
                   ours->instead);
  }
  return out;
}

Result<void> take_topic_creation(Settings& more, Options& out) {
  constexpr std::string_view kPrefix = "topic.creation.default.";
  TopicCreation creation;
  for (const auto& [name, value] : more) {
    if (!name.starts_with(kPrefix)) continue;
    const std::string setting = name.substr(kPrefix.size());
    int& count = setting == "partitions" ? creation.partitions : creation.replicas;
    if (setting != "partitions" && setting != "replication.factor")
      creation.settings.emplace_back(setting, value);
    else if (!to_number(value, count) || count == 0 || count < -1)
      return Error(ErrorKind::config, name + " cannot be '" + value + "'",
                   "write a number from 1 on, or -1 for the broker's default");
  }
  if (std::erase_if(more, [&](const auto& one) { return one.first.starts_with(kPrefix); }) == 0)
    return {};
  out.creation = std::move(creation);
  // The broker would create it with other settings.
  out.producer_settings.emplace_back("allow.auto.create.topics", "false");
  return {};
}

Result<SeekTo> read_seek(const std::string& text) {
  SeekTo out;
  if (text.empty()) return out;
  if (iequals(text, "beginning") || iequals(text, "end")) {
    out.kind = iequals(text, "end") ? SeekTo::Kind::end : SeekTo::Kind::beginning;
    return out;
  }
  if (to_number(text, out.value) && out.value >= 0) {
    out.kind = SeekTo::Kind::offset;
    return out;
  }
  const Result<WallTime> time = parse_iso8601(text);
  if (!time)
    return Error(ErrorKind::config, "seekTo cannot be '" + text + "'",
                 "write beginning, end, an offset as 1200, or a time as 2026-12-01T00:00:00Z");
  out.kind = SeekTo::Kind::timestamp;
  out.value = std::chrono::duration_cast<milliseconds>(time.value().time_since_epoch()).count();
  return out;
}

Result<std::vector<int32_t>> read_partitions(const std::vector<std::string>& texts) {
  std::vector<int32_t> out;
  for (const std::string& text : texts) {
    int32_t number = -1;
    if (!to_number(text, number) || number < 0)
      return Error(ErrorKind::config, "partitionNumber cannot be '" + text + "'",
                   "write numbers from 0 on, as in 0,1,2");
    out.push_back(number);
  }
  return out;
}

std::vector<std::string> split_topics(const std::string& text, bool pattern) {
  std::vector<std::string> out;
  if (pattern) {
    // librdkafka treats a name that starts with ^ as a regular expression.
    out.push_back(text.starts_with('^') ? text : "^" + text);
    return out;
  }
  size_t at = 0;
  while (at <= text.size()) {
    const size_t end = std::min(text.find(',', at), text.size());
    std::string name = text.substr(at, end - at);
    std::erase(name, ' ');
    if (!name.empty()) out.push_back(std::move(name));
    at = end + 1;
  }
  return out;
}

Result<void> read_consumer(const Reader& r, const Config& config, Options& out) {
  out.group = r.text("groupId");
  out.commits = config.given("autoCommitEnable") ? config.flag("autoCommitEnable")
                                                 : config.flag("enableAutoCommit");
  out.commits = out.commits || config.flag("allowManualCommit");
  out.keeps_start = !r.given("autoOffsetReset") && config.text("seekTo").empty();
  out.resets_to_start = r.text("autoOffsetReset") == "earliest";
  out.commit_interval = config.duration("autoCommitIntervalMs");
  const auto records = static_cast<size_t>(config.integer("maxPollRecords"));
  if (records > 0) out.poll_max = records;
  out.batching = config.flag("batching");
  out.keeps_envelope = config.flag("keepEnvelope");
  out.batch_wait = config.duration("batchingIntervalMs");
  out.poll_timeout = std::max(config.duration("pollTimeoutMs"), milliseconds(1));
  out.policy.stop_at_failure = config.flag("breakOnFirstError");
  out.policy.retry.initial = config.duration("retryBackoffMs");
  out.policy.retry.maximum =
      std::max(config.duration("retryBackoffMaxMs"), out.policy.retry.initial);
  out.consumers = static_cast<size_t>(config.integer("consumersCount"));
  out.window = static_cast<size_t>(config.integer("window"));
  out.sizes_given = config.given("window") || (config.given("maxPollRecords") && records > 0);
  if (out.batching) out.window = std::max(out.window, out.poll_max);
  if (!out.batching && out.batch_wait.count() > 0)
    return Error(ErrorKind::config, "batchingIntervalMs needs batching=true",
                 "without it every record is an exchange, and nothing waits for others");
  out.window_bytes = static_cast<size_t>(config.integer("windowBytes"));
  out.max_poll_interval = r.duration("maxPollIntervalMs");
  Result<SeekTo> seek = read_seek(config.text("seekTo"));
  if (!seek) return seek.error();
  out.seek = *seek;
  return {};
}

// transacted=true without a prefix: one for this process, so that all its endpoints can share a
// transaction. With settings that allow none, it only says that a send waits for its block.
std::string transaction_prefix(const Delivery& delivery, const Config& config,
                               std::string_view instance) {
  if (!delivery.transaction_prefix.empty()) return delivery.transaction_prefix;
  const bool wanted = config.given("transacted") && config.flag("transacted");
  return wanted && delivery.idempotent ? std::string(instance) + "-kafka" : std::string();
}

Result<void> read_producer(const Reader& r, const Config& config, const Delivery& delivery,
                           std::string_view instance, Options& out) {
  out.key = config.expression("key");
  out.partition = config.expression("partitionKey");
  out.topic = config.expression("overrideTopic");
  out.timestamp = config.expression("overrideTimestamp");
  if (out.assigned.size() == 1) out.fixed_partition = out.assigned.front();
  out.keeps_envelope = config.flag("keepEnvelope");
  out.record_metadata = config.flag("recordMetadata");
  out.empty_for_null = config.text("nullBody") == "empty";
  out.defers = !config.given("transacted") || config.flag("transacted");
  out.transaction_prefix = transaction_prefix(delivery, config, instance);
  out.transaction_timeout = r.duration("transactionTimeoutMs");
  out.target_warnings = delivery.warnings;
  if (!out.transaction_prefix.empty() && !delivery.idempotent)
    return Error(ErrorKind::config, "a transaction needs enableIdempotence=true",
                 "leave it out, that is the default; or leave out transactionalIdPrefix");
  return {};
}

Result<void> check_shorter(const Reader& r, const char* shorter, const char* longer,
                           bool may_be_equal = false) {
  const milliseconds one = r.duration(shorter), other = r.duration(longer);
  if (one < other || (may_be_equal && one == other)) return {};
  return Error(ErrorKind::config,
               std::string(shorter) + " (" + to_string(one) + ") must be shorter than " + longer +
                   " (" + to_string(other) + ")",
               "change one of them; both have defaults");
}

// Rejects timeouts with which a group cannot work.
Result<void> check_consumer_times(const Reader& r) {
  Result<void> fine = check_shorter(r, "heartbeatIntervalMs", "sessionTimeoutMs");
  if (fine) fine = check_shorter(r, "sessionTimeoutMs", "maxPollIntervalMs", true);
  return fine;
}

// Rejects at load time the timeouts that librdkafka would refuse at the first message.
Result<void> check_producer_times(const Reader& r, bool transactional) {
  Result<void> fine = check_shorter(r, "lingerMs", "messageTimeoutMs");
  if (fine && transactional) fine = check_shorter(r, "lingerMs", "transactionTimeoutMs");
  return fine;
}

}  // namespace

Result<void> check_topic(const std::string& name) {
  const auto legal = [](char c) { return is_letter_or_digit(c, "._-"); };
  const char* wrong = nullptr;
  if (name.size() > 249) wrong = "longer than 249 characters";
  if (name == "." || name == "..") wrong = "no name for Kafka";
  if (!std::ranges::all_of(name, legal)) wrong = "made of other characters than Kafka allows";
  if (!wrong) return {};
  return Error(ErrorKind::config, "the topic '" + name.substr(0, 60) + "' is " + wrong,
               "letters, digits, '.', '_' and '-' are allowed; topicIsPattern=true takes a regular "
               "expression");
}

Result<Options> read_options(const Config& config, const ConnectionFactory* factory, Role role,
                             std::string_view instance) {
  const Reader r(config, factory);
  Options out;
  if (r.text("brokers").empty())
    return Error(ErrorKind::config,
                 "kafka:" + config.text("topic") + " does not say where Kafka is",
                 "add brokers=host:9092, or connectionFactory=NAME of a bean of type drom.kafka",
                 LoadCause::absent);
  out.uri = "kafka:" + config.text("topic");
  out.pattern = config.flag("topicIsPattern");
  out.topics = split_topics(config.text("topic"), out.pattern);
  if (out.topics.empty()) return Error(ErrorKind::config, "kafka: names no topic");
  for (const std::string& topic : out.topics)
    if (Result<void> fine = check_topic(topic); !out.pattern && !fine) return fine.error();
  const Result<Login> login = read_login(r, config, out.uri);
  if (!login) return login.error();
  Result<std::vector<int32_t>> partitions = read_partitions(config.list("partitionNumber"));
  if (!partitions) return partitions.error();
  out.assigned = std::move(*partitions);
  Result<void> source = read_consumer(r, config, out);
  if (source) source = check_consumer_times(r);
  if (!source && (role == Role::source || role == Role::both)) return source.error();
  Result<Settings> more = additional(r, config, factory);
  if (!more) return more.error();
  const Delivery delivery = read_delivery(r, config, *more);
  Result<void> target = read_producer(r, config, delivery, instance, out);
  if (target) target = check_producer_times(r, !out.transaction_prefix.empty());
  if (!target && (role == Role::target || role == Role::both)) return target.error();
  net::ClientTls tls;
  for (const Config* const layer : {factory ? &factory->config : &config, &config})
    if (Result<void> read = net::read_tls(*layer, tls, net::kSslLocationNames); !read)
      return read.error();
  out.consumer_settings = out.producer_settings = common_settings(r, tls, *login);
  consumer_settings(r, config, out.consumer_settings);
  producer_settings(r, delivery, out, out.producer_settings);
  if (Result<void> read = take_topic_creation(*more, out); !read) return read.error();
  const auto is_serde = [](const auto& setting) { return is_serde_setting(setting.first); };
  std::ranges::copy_if(*more, std::back_inserter(out.serde_settings), is_serde);
  std::erase_if(*more, is_serde);
  for (Settings* to : {&out.consumer_settings, &out.producer_settings})
    to->insert(to->end(), more->begin(), more->end());
  return out;
}

Result<void> check_consumer(const Options& options) {
  if (options.group.empty())
    return Error(
        ErrorKind::config, "a route cannot start with " + options.uri + " without groupId",
        "add groupId=NAME (consumerGroup of a kamelet); consumers with the same groupId share the partitions");
  if (options.pattern && !options.assigned.empty())
    return Error(ErrorKind::config, "topicIsPattern and partitionNumber exclude each other");
  if (options.seek.kind == SeekTo::Kind::offset && options.assigned.size() != 1)
    return Error(ErrorKind::config, "seekTo an offset needs one partitionNumber",
                 "offsets of different partitions have nothing to do with each other; use a time");
  return {};
}

Result<void> check_producer(const Options& options) {
  if (options.pattern || options.topics.size() != 1)
    return Error(ErrorKind::config, options.uri + " is no target",
                 "a target has one topic; use a multicast for several");
  return {};
}

void warn_source(const Config& config, Diagnostics& problems) {
  const bool single = config.integer("maxPollRecords") == 0;
  if (single && config.flag("batching"))
    problems.warning(
        "E0511", config.where("maxPollRecords"),
        "maxPollRecords=0 asks for single records, but batching=true makes batches of up to 500",
        "leave out one of them");
  if (config.given("maxPollRecords") && !single && !config.flag("batching"))
    problems.warning("E0511", config.where("maxPollRecords"),
                     "maxPollRecords makes no batches: every record is an exchange of its own",
                     "batching=true makes one exchange of up to so many records");
  if (config.given("transacted") && config.flag("transacted"))
    problems.warning("E0511", config.where("transacted"),
                     "transacted=true does nothing at a source",
                     "say it at the kafka: targets of the route: their transactions include the "
                     "offsets of what was read");
}

void warn_target(const Config& config, const Options& options, Diagnostics& problems) {
  for (const Warning& one : options.target_warnings)
    problems.warning("E0511", one.where, one.what, one.hint);
  if (config.given("transacted") && config.flag("transacted") && options.transaction_prefix.empty())
    problems.warning("E0511", config.where("transacted"),
                     "transacted=true makes no Kafka transaction without acks=all and "
                     "enableIdempotence=true; the send only waits for the commit of its block",
                     "leave out transacted, or the other two");
  if (options.assigned.size() > 1)
    problems.warning("E0511", config.where("partitionNumber"),
                     "several partitions in partitionNumber choose none for a target: the key does",
                     "give it one number, or choose with partitionKey");
}

}  // namespace drom::kafka
