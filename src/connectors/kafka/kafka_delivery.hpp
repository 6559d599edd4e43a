// The settings that decide whether a producer can lose, repeat or reorder records. Those that
// contradict each other run in the safer way, with a warning. Load time.
#pragma once

#include "connectors/kafka/kafka_layers.hpp"

namespace drom::kafka {

struct Delivery {
  std::string acks;  // all, 1 or 0
  bool idempotent = true;
  int64_t max_in_flight = 1;
  int64_t retries = 0;
  std::string transaction_prefix;  // as written
  std::vector<Warning> warnings;
};

// `additional` are the user's settings of librdkafka.
Delivery read_delivery(const Reader& r, const Config& endpoint, const Settings& additional);

}  // namespace drom::kafka
