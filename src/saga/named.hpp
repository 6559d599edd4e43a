// The step that starts a saga with a name. Event loop thread only.
#pragma once

#include "drom/spi/build_context.hpp"

namespace drom::saga {

struct Node;

using OptionExpressions = std::vector<std::pair<std::string, ExpressionPtr>>;
Result<Object> evaluate(const OptionExpressions& options, const Exchange& exchange,
                        const Scope& scope);

// `config` is that of the step `saga`.
Step make_named_saga(const StepSpec& spec, const Config& config, OptionExpressions options,
                     BuildContext& context);

// The service that the option sagaService names, or the only durable one.
Result<Node*> durable_service(const Config& config, BuildContext& context);

}  // namespace drom::saga
