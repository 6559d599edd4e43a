// The step sagaStep in a saga without a name, which lives in memory: it enlists its compensation and
// completion with the message, then runs its action. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"
#include "spi/saga_service.hpp"

namespace drom::saga {

// True if a sagaStep or sagaWait, at any depth, belongs to this saga.
bool has_saga_steps(const StepSpec& saga);

// Builds the steps of such a saga.
std::unique_ptr<Pipeline> build_unnamed_steps(const StepSpec& saga, BuildContext& context);
// True while they are built.
bool in_unnamed_saga(BuildContext& context);
Step make_unnamed_step(const StepSpec& spec, const Config& config, BuildContext& context);

// An attachment: the options of the saga, which each call gets as headers.
struct SavedOptions {
  Object values;
};
// Enlists `step` so that its calls get the message of `exchange`, which gets the options.
async<Result<std::shared_ptr<SagaInput>>> enlist_with_message(Saga& saga, const SagaStep& step,
                                                              Exchange& exchange);

}  // namespace drom::saga
