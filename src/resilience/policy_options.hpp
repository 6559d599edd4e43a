// The settings of a resilience policy. Load time.
#pragma once

#include "drom/spi/build_context.hpp"
#include "machines/breaker.hpp"
#include "machines/retry.hpp"

namespace drom {

struct PolicyOptions {
  std::string fallback_uri;  // empty: none
  Location fallback_where;
  ExpressionPtr last_good_key;  // null: none
  milliseconds last_good_age{};
  size_t last_good_bytes = 0;

  size_t concurrent_max = 0;
  size_t waiting_max = 0;
  size_t rate_max = 0;  // 0: no limit
  milliseconds rate_period{};

  milliseconds total_timeout{};    // max: none
  milliseconds attempt_timeout{};  // max: none
  milliseconds written_timeout{};  // the longer one of those that are written
  Retry retry;
  bool asks_for_retries = false;  // maxRetries is written
  bool repeatable = false;
  BreakerRules breaker;
  bool unready_when_open = false;
};

ConfigSpec policy_spec();
PolicyOptions read_policy_options(const Config& config, Diagnostics& problems);

}  // namespace drom
