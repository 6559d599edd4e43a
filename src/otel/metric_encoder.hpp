// Turns the metrics page into OTLP's cumulative sums, gauges and histograms, so that both always have
// the same metrics under the same names. One owner.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "drom/base/time.hpp"

namespace drom::otel {

class MetricEncoder {
 public:
  // `masked` replaces the secrets in the value of a label.
  MetricEncoder(WallTime started, std::function<std::string(std::string)> masked)
      : started_(started), masked_(std::move(masked)) {}

  // Returns the items for Envelope::wrap(). `page` is from metrics_text().
  std::string encode(std::string_view page, WallTime now);

 private:
  class Pass;
  std::string label(const std::string& value);

  WallTime started_;
  std::function<std::string(std::string)> masked_;
  std::map<std::string, std::string> shown_;  // of the values that have a secret
  std::set<std::string> taken_;
};

}  // namespace drom::otel
