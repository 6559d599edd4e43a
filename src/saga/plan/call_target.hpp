// Builds the endpoint of an action, a compensation or a completion. Load time.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom::saga {

// True if the option `role` has a ${...} that its component would take literally.
bool is_computed(const Config& config, std::string_view role, const Registry& registry);

// A step `to` for that option, which knows how to send inside a transaction, or a `toD` if it is
// computed. A computed call fails with `data` if a value in its path is missing.
std::unique_ptr<AsyncProcessor> build_call(const StepSpec& spec, const Config& config,
                                           std::string_view role, BuildContext& context);

}  // namespace drom::saga
