// What a Sender keeps of a batch until its delivery reports have come. Event loop thread.
#pragma once

#include "connectors/kafka/kafka_sender.hpp"

namespace drom::kafka {

// One in-flight exchange.
struct Sender::Part {
  const std::string& topic_or(const Options& target) const {
    return topic.empty() ? target.topics.front() : topic;
  }

  Flight* flight = nullptr;
  std::string topic;
  int64_t time_ms = 0;  // 0: now
  std::unique_ptr<Error> error;
  size_t outstanding = 0;
  // Of the last record.
  int32_t partition = -1;
  int64_t offset = -1;
  int64_t timestamp = -1;
  bool wants_metadata = false;
  bool sent_alone = false;
};

// One batch. Lives until nobody waits for it and every report has arrived.
struct Sender::Flight {
  std::vector<Part> parts;
  size_t outstanding = 0;
  SteadyTime began{};
  Alarm* waiting = nullptr;
  const Options* target = nullptr;  // null: nobody waits any more
};

}  // namespace drom::kafka
