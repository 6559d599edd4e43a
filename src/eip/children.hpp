// Helpers for steps with children: their pipeline, and whether the step can be synchronous.
#pragma once

#include <memory>

#include "drom/spi/build_context.hpp"

namespace drom {

// True if a step around `children` can be plain (synchronous): no child waits, and all only rewrite
// the message. A plain step is redelivered as a whole. Steps that can fail by themselves (process,
// unmarshal, convertBodyTo, throwException ...) need their own error handling, so a step around
// them must be asynchronous.
bool may_be_plain(const Pipeline& children, const std::vector<StepSpec>& specs,
                  const Registry& registry);

// A step that only runs its children.
Step step_of(std::unique_ptr<Pipeline> children, const std::vector<StepSpec>& specs,
             const Registry& registry);

}  // namespace drom
