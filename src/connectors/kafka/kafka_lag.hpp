// The metric of how far a consumer is behind in each partition. Event loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "observe/samples.hpp"

namespace drom::kafka {

struct SourceLag {
  std::string topic;
  int32_t partition = 0;
  int64_t records = 0;  // that are there and not done
};

// Two routes can read one partition for different groups; the label `nth` keeps them apart.
inline SampleSource lag_samples(const std::string& uri,
                                const std::function<std::vector<SourceLag>()>& lags) {
  const auto read = [lags](Samples& out, const Labels& source, int nth) {
    for (const SourceLag& lag : lags())
      out.add({source.front(),
               {"nth", std::to_string(nth)},
               {"topic", lag.topic},
               {"partition", std::to_string(lag.partition)}},
              {{"drom_source_lag", "Records of a partition that are there and not done.",
                lag.records}});
  };
  return {.labels = {{"source", uri}}, .read = read};
}

}  // namespace drom::kafka
