// Writes the route that takes the place of a Debezium connector. Pure; any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "drom/base/error.hpp"

namespace drom::capture {

using Settings = std::map<std::string, std::string>;

// Adds those of a connector or a worker: JSON as Kafka Connect takes it, or properties, also those
// of Debezium Server. They replace earlier ones.
Result<void> read_settings(std::string_view bytes, const std::string& file, Settings& out);

struct TakeOver {
  std::string route;                 // YAML, without secrets
  std::vector<std::string> refused;  // a line for each setting that the route does not honour
  std::vector<std::string> steps;
};
Result<TakeOver> plan_take_over(Settings settings);

}  // namespace drom::capture
