// The answers of the HTTP server by their status, for the metrics page. Shard thread only.
#pragma once

#include <cstdint>
#include <map>

#include "observe/samples.hpp"

namespace drom {

struct HttpTally {
  std::map<int, uint64_t> answers;

  void read(Samples& out) const {
    for (const auto& [status, count] : answers)
      out.add({{"status", std::to_string(status)}},
              {{"drom_http_answers_total", "Answers of the HTTP server, also without a route.",
                count}});
  }
};

}  // namespace drom
