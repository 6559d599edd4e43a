// Topics of a real Kafka broker, made past the engine. Tests only.
#pragma once

#include <librdkafka/rdkafka.h>

#include <map>
#include <memory>
#include <stdexcept>
#include <string>

namespace drom::testing {

// Sends one request of an administrator; true when the broker has carried it out.
template <class Request>
bool administer_kafka(const std::string& brokers, Request request) {
  rd_kafka_conf_t* const conf = rd_kafka_conf_new();
  rd_kafka_conf_set(conf, "bootstrap.servers", brokers.c_str(), nullptr, 0);
  const std::unique_ptr<rd_kafka_t, decltype(&rd_kafka_destroy)> client(
      rd_kafka_new(RD_KAFKA_PRODUCER, conf, nullptr, 0), rd_kafka_destroy);
  rd_kafka_queue_t* const queue = rd_kafka_queue_new(client.get());
  request(client.get(), queue);
  rd_kafka_event_t* const event = rd_kafka_queue_poll(queue, 30'000);
  const bool done = event && rd_kafka_event_error(event) == RD_KAFKA_RESP_ERR_NO_ERROR;
  rd_kafka_event_destroy(event);
  rd_kafka_queue_destroy(queue);
  return done;
}

// Throws std::runtime_error. `settings` are the topic's own, as max.message.bytes.
inline void make_kafka_topic(const std::string& brokers, const std::string& name, int partitions,
                             const std::map<std::string, std::string>& settings = {}) {
  rd_kafka_NewTopic_t* topic = rd_kafka_NewTopic_new(name.c_str(), partitions, 1, nullptr, 0);
  for (const auto& [setting, value] : settings)
    rd_kafka_NewTopic_set_config(topic, setting.c_str(), value.c_str());
  const bool made = administer_kafka(brokers, [&](rd_kafka_t* client, rd_kafka_queue_t* answers) {
    rd_kafka_CreateTopics(client, &topic, 1, nullptr, answers);
  });
  rd_kafka_NewTopic_destroy(topic);
  if (!made) throw std::runtime_error("the topic " + name + " could not be made");
}

// Throws std::runtime_error.
inline void delete_kafka_topic(const std::string& brokers, const std::string& name) {
  rd_kafka_DeleteTopic_t* topic = rd_kafka_DeleteTopic_new(name.c_str());
  const bool gone = administer_kafka(brokers, [&](rd_kafka_t* client, rd_kafka_queue_t* answers) {
    rd_kafka_DeleteTopics(client, &topic, 1, nullptr, answers);
  });
  rd_kafka_DeleteTopic_destroy(topic);
  if (!gone) throw std::runtime_error("the topic " + name + " could not be deleted");
}

// Adds partitions to a topic until there are so many.
inline void grow_kafka_topic(const std::string& brokers, const std::string& name, int partitions) {
  rd_kafka_NewPartitions_t* more =
      rd_kafka_NewPartitions_new(name.c_str(), static_cast<size_t>(partitions), nullptr, 0);
  const bool grown = administer_kafka(brokers, [&](rd_kafka_t* client, rd_kafka_queue_t* answers) {
    rd_kafka_CreatePartitions(client, &more, 1, nullptr, answers);
  });
  rd_kafka_NewPartitions_destroy(more);
  if (!grown) throw std::runtime_error("the topic " + name + " could not grow");
}

}  // namespace drom::testing
