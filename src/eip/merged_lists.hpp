// Warns where the list of an aggregation strategy reaches a target that sends each item alone, which
// undoes the aggregation. It follows the steps that are known to keep the body. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom {

// The URI of a `from` or a send, without options.
std::string address_of_step(const StepSpec& spec, BuildContext& context);

void warn_of_scattered_lists(const std::vector<RouteSpec>& routes, BuildContext& context);

}  // namespace drom
