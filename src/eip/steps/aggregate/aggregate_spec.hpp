// The options of the step `aggregate`, and the beans that they refer to. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// Ends open groups on request. Routes call it with the step `bean`.
struct AggregateController {
  enum class Action : uint8_t { complete, discard };
  // Acts on the group of the key, or if it is null on all whose keys begin with `prefix`. Returns the
  // number of groups.
  using Target =
      std::function<size_t(Action action, const std::string* key, const std::string& prefix)>;
  std::map<const void*, Target> steps;
  // The same for steps with a durable repository. `key` is as the route of `sender` has written it.
  using StoredTarget = std::function<async<Result<size_t>>(Action action, const std::string* key,
                                                           const Exchange& sender)>;
  std::map<const void*, StoredTarget> stored;
};

// Selects groups in memory, which is also the default.
struct MemoryAggregationRepository {};

ConfigSpec aggregate_spec();
void register_aggregate_beans(Registry& registry);

}  // namespace drom
