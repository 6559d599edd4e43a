// The settings of a circuit breaker in Camel's two dialects, Resilience4j and MicroProfile Fault
// Tolerance. Load time.
#pragma once

#include "drom/spi/build_context.hpp"
#include "machines/breaker.hpp"

namespace drom {

struct BreakerOptions {
  BreakerRules rules;
  std::optional<milliseconds> timeout;
  bool timeout_recalls = true;
  size_t concurrent_max = 0;  // 0: no bulkhead
  size_t waiting_max = SIZE_MAX;
  milliseconds wait_max{0};
  std::optional<bool> fails_when_open;  // nullopt: not set
  std::vector<std::string> recorded, ignored;
};

ConfigSpec resilience4j_spec();
ConfigSpec fault_tolerance_spec();
void register_breaker_configurations(Registry& registry);

// Each setting comes from the step's clause, else its `configuration` bean, else the properties.
// Problems go to the diagnostics.
BreakerOptions read_breaker_options(const StepSpec& step, const Config& config,
                                    BuildContext& context);

}  // namespace drom
