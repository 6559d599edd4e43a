// What `drom doctor` checks of Kafka: the login, the addresses that the brokers advertise, the
// topics and the right to the group. It joins no group and creates no topic.
#include <span>

#include "connectors/kafka/kafka_client.hpp"
#include "connectors/kafka/kafka_login_feed.hpp"
#include "connectors/kafka/kafka_options.hpp"
#include "net/stream/tls_checkup.hpp"
#include "rt/lane.hpp"

namespace drom::kafka {
namespace {

constexpr int kQuestionTimeMs = 5000;
constexpr int kFirstAnswerMs = 250;

// The answer about one topic, or about none.
struct ClusterView {
  rd_kafka_resp_err_t code = RD_KAFKA_RESP_ERR_NO_ERROR;
  rd_kafka_resp_err_t of_topic = RD_KAFKA_RESP_ERR_NO_ERROR;
  int partitions = 0;
  int broker = -1;  // the one that has answered
  std::vector<http::Target> brokers;
};

// These three block.
ClusterView ask_cluster(rd_kafka_t* handle, const std::string& topic, int timeout_ms) {
  rd_kafka_topic_t* const only =
      topic.empty() ? nullptr : rd_kafka_topic_new(handle, topic.c_str(), nullptr);
  const rd_kafka_metadata_t* answer = nullptr;
  ClusterView out{.code = rd_kafka_metadata(handle, 0, only, &answer, timeout_ms), .brokers = {}};
  if (only) rd_kafka_topic_destroy(only);
  if (out.code != RD_KAFKA_RESP_ERR_NO_ERROR) return out;
  for (const rd_kafka_metadata_broker_t& one : std::span(answer->brokers, answer->broker_cnt)) {
    out.brokers.push_back({false, one.host, static_cast<uint16_t>(one.port)});
    out.broker = one.id;
  }
  if (only && answer->topic_cnt == 1) {
    out.of_topic = answer->topics[0].err;
    out.partitions = answer->topics[0].partition_cnt;
  }
  rd_kafka_metadata_destroy(answer);
  return out;
}

// "true", "false", or "" if the user may not ask.
std::string ask_auto_create(rd_kafka_t* handle, int broker) {
  rd_kafka_queue_t* const queue = rd_kafka_queue_new(handle);
  rd_kafka_ConfigResource_t* resource =
      rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_BROKER, std::to_string(broker).c_str());
  rd_kafka_DescribeConfigs(handle, &resource, 1, nullptr, queue);
  rd_kafka_ConfigResource_destroy(resource);
  const EventPtr event(rd_kafka_queue_poll(queue, kQuestionTimeMs));
  rd_kafka_queue_destroy(queue);
  if (!event || rd_kafka_event_error(event.get()) != RD_KAFKA_RESP_ERR_NO_ERROR) return "";
  size_t count = 0;
  const rd_kafka_ConfigResource_t** const resources = rd_kafka_DescribeConfigs_result_resources(
      rd_kafka_event_DescribeConfigs_result(event.get()), &count);
  if (count != 1) return "";
  const rd_kafka_ConfigEntry_t** const entries =
      rd_kafka_ConfigResource_configs(*resources, &count);
  for (const rd_kafka_ConfigEntry_t* const entry : std::span(entries, count)) {
    const char* const value = rd_kafka_ConfigEntry_value(entry);
    if (value && std::string_view(rd_kafka_ConfigEntry_name(entry)) == "auto.create.topics.enable")
      return value;
  }
  return "";
}

rd_kafka_resp_err_t ask_group(rd_kafka_t* handle, const std::string& topic) {
  const PartitionList list(rd_kafka_topic_partition_list_new(1));
  rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), 0);
  return rd_kafka_committed(handle, list.get(), kQuestionTimeMs);
}

class KafkaExamination {
 public:
  KafkaExamination(const Shard& shard, const Options& options, Client& client, Findings& out)
      : shard_(shard),
        options_(options),
        client_(client),
        out_(out),
        lane_(shard.io, "kafka-ask") {}

  async<> run(EndpointUse use) {
    Result<ClusterView> cluster = co_await reach();
    if (!cluster && cluster.error().hint.empty())
      cluster.error().hint =
          "check that the brokers run, and that securityProtocol is that of their port";
    if (!cluster) co_return out_.cannot_connect(cluster.error());
    for (const http::Target& broker : cluster->brokers) {
      const Result<void> reached = co_await net::try_server(shard_, broker, nullptr, out_);
      if (!reached)
        out_.error(ailment::kConnection,
                   "the cluster names a broker that is not reached: " + reached.error().what,
                   "start it, or correct its advertised.listeners");
    }
    out_.server_failed = out_.problems.size() == cluster->brokers.size();
    if (out_.server_failed) co_return;
    if (use == EndpointUse::computed || options_.pattern || options_.topic)
      co_return out_.ok("the brokers answer");
    for (const std::string& topic : options_.topics) co_await check_topic(topic, use);
  }

 private:
  // The reason of a failure comes as an event, and the question only times out.
  async<Result<ClusterView>> reach() {
    std::optional<Error> why;
    for (int waited = 0; waited < kQuestionTimeMs; waited += kFirstAnswerMs) {
      const auto ask = std::bind_front(ask_cluster, client_.get(), "", kFirstAnswerMs + waited);
      const ClusterView view = co_await lane_.call(ask);
      if (view.code == RD_KAFKA_RESP_ERR_NO_ERROR) co_return view;
      waited += waited;
      while (const EventPtr event = client_.next()) {
        const rd_kafka_resp_err_t code = rd_kafka_event_error(event.get());
        if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN && why) co_return *why;
        if (code != RD_KAFKA_RESP_ERR_NO_ERROR && !(why && why->refused()))
          why = client_.trouble(event.get());
      }
    }
    co_return why.value_or(Error(ErrorKind::timeout, "the brokers do not answer"));
  }

  async<> check_topic(const std::string& topic, EndpointUse use) {
    const auto ask = std::bind_front(ask_cluster, client_.get(), topic, kQuestionTimeMs);
    const ClusterView view = co_await lane_.call(ask);
    rd_kafka_resp_err_t code = view.code != RD_KAFKA_RESP_ERR_NO_ERROR ? view.code : view.of_topic;
    if (code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART)
      co_return co_await report_missing(topic, view.broker, use);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR && use == EndpointUse::source) {
      const auto ask_offsets = std::bind_front(ask_group, client_.get(), topic);
      code = co_await lane_.call(ask_offsets);
      if (code != RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED) code = RD_KAFKA_RESP_ERR_NO_ERROR;
    }
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) {
      const Error error = client_.trouble(code, "topic " + topic);
      co_return out_.error(error.refused() ? ailment::kRights : ailment::kConnection, error.what,
                           error.hint);
    }
    const std::string has = "topic " + topic + " has " + std::to_string(view.partitions) +
                            (view.partitions == 1 ? " partition" : " partitions");
    const std::vector<int32_t>& named = options_.assigned;
    if (!named.empty() && std::ranges::max(named) >= view.partitions)
      out_.error(ailment::kMissing,
                 has + ", and none with the number " + std::to_string(std::ranges::max(named)),
                 "they are numbered from 0");
    else
      out_.ok(has);
  }

  async<> report_missing(const std::string& topic, int broker, EndpointUse use) {
    if (options_.creation && use != EndpointUse::source)
      co_return out_.ok("topic " + topic + " is created before its first record");
    const auto ask = std::bind_front(ask_auto_create, client_.get(), broker);
    const std::string creates = co_await lane_.call(ask);
    const std::string what = "topic " + topic + " does not exist";
    const std::string cure = "correct the name, or: kafka-topics.sh --create --topic " + topic;
    if (creates == "false" || (creates.empty() && use == EndpointUse::source))
      out_.error(ailment::kMissing, what, cure);
    else
      out_.warning(ailment::kMissing,
                   what + "; the first record " + (creates.empty() ? "may create" : "creates") +
                       " it with the brokers' defaults",
                   cure);
  }

  Shard shard_;
  const Options& options_;
  Client& client_;
  Findings& out_;
  Lane lane_;
};

async<> examine_kafka(Shard shard, Options options, Settings given, EndpointUse use,
                      Findings& out) {
  if (options.renewals) {
    const Result<credentials::Credential> who = co_await options.renewals->login.get();
    if (!who) co_return out.cannot_connect(who.error());
  }
  const Result<ClientSettings> settings =
      ClientSettings::make(options.uri, given, options.renewals);
  if (!settings) co_return out.cannot_connect(settings.error());
  Settings harmless = {{"allow.auto.create.topics", "false"}, {"log_level", "0"}};
  if (use != EndpointUse::source) harmless.emplace_back("enable.idempotence", "false");
  const Result<std::unique_ptr<Client>> client =
      Client::make(use == EndpointUse::source ? RD_KAFKA_CONSUMER : RD_KAFKA_PRODUCER, options.uri,
                   *settings, harmless, RD_KAFKA_EVENT_ERROR, shard.io);
  if (!client) co_return out.cannot_connect(client.error());
  KafkaExamination examination(shard, options, **client, out);
  co_await examination.run(use);
  co_await (*client)->destroy();
}

}  // namespace

DoctorCheck kafka_check(const Shard& shard, const Options& options, EndpointUse use) {
  Settings settings =
      use == EndpointUse::source ? options.consumer_settings : options.producer_settings;
  // A second producer with that id would fence the one that runs.
  std::erase_if(settings, [](const auto& setting) { return setting.first == "transactional.id"; });
  std::string server = "kafka";
  for (const auto& [name, value] : settings)
    for (const char* const prefix : {"bootstrap.", "security.", "sasl.", "ssl."})
      if (name.starts_with(prefix)) server += " " + value;
  return {server, std::bind_front(examine_kafka, shard, options, std::move(settings), use)};
}

}  // namespace drom::kafka
