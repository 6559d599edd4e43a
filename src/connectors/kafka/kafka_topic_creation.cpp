// Creates a topic before its first record, as Kafka Connect does with topic.creation.default.*.
#include "connectors/kafka/kafka_error.hpp"
#include "connectors/kafka/kafka_sender.hpp"

namespace drom::kafka {
namespace {

constexpr milliseconds kCreateEvery{30'000};

}  // namespace

// A user who may not create topics can still write to those that exist, so a failure fails no send.
async<> Sender::create_topic(const std::string& name, const TopicCreation& creation) {
  const SteadyTime deadline = s_.clock.steady() + milliseconds(kBlockingMs);
  char problem[200] = {};
  rd_kafka_NewTopic_t* wanted = rd_kafka_NewTopic_new(name.c_str(), creation.partitions,
                                                      creation.replicas, problem, sizeof problem);
  if (wanted) {
    for (const auto& [setting, value] : creation.settings)
      rd_kafka_NewTopic_set_config(wanted, setting.c_str(), value.c_str());
    rd_kafka_CreateTopics(client_->get(), &wanted, 1, nullptr, client_->queue());
    rd_kafka_NewTopic_destroy(wanted);
    // While an earlier request has no answer, the brokers are away, and each topic would wait in vain.
    const bool waits = ++creations_ == 1;
    while (waits && usable() && creations_ > 0 && s_.clock.steady() < deadline)
      co_await space_.wait(s_.clock, std::chrono::ceil<milliseconds>(deadline - s_.clock.steady()));
  } else {
    s_.log.warn(uri_, "cannot create the topic " + name + ": " + problem);
  }
  if (usable()) topic(name).create_at = s_.clock.steady() + kCreateEvery;
}

bool Sender::may_be_missing(const std::string& name) const {
  const auto known = topics_.find(name);
  return usable() && (known == topics_.end() ||
                      (!known->second.exists && s_.clock.steady() >= known->second.create_at));
}

void Sender::on_created(rd_kafka_event_t* event) {
  --creations_;
  space_.ring_all();
  if (const rd_kafka_resp_err_t code = rd_kafka_event_error(event))
    return s_.log.warn(uri_, "cannot create a topic: " + kafka_error(uri_, code).what);
  size_t count = 0;
  const rd_kafka_topic_result_t** const results =
      rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event), &count);
  for (const rd_kafka_topic_result_t* const result : std::span(results, count)) {
    const std::string name = rd_kafka_topic_result_name(result);
    const rd_kafka_resp_err_t code = rd_kafka_topic_result_error(result);
    const char* const why = rd_kafka_topic_result_error_string(result);
    if (!code)
      s_.log.info(uri_, "created the topic " + name);
    else if (code != RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS)
      s_.log.warn(uri_,
                  "cannot create the topic " + name + ": " + (why ? why : rd_kafka_err2str(code)));
  }
}

}  // namespace drom::kafka
