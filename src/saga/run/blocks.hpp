// Camel's saga blocks on a durable service, and decisions that come from outside a saga's own run.
// Event loop thread only.
#pragma once

#include "saga/run/node.hpp"
#include "spi/saga_service.hpp"

namespace drom::saga {

// Returns false if it has changed nothing.
using Decision = std::function<bool(Record&)>;
// Locks the saga and applies the decision, in the transaction of `by` if it has one. Then runs the
// saga, as Run::follow() does. Returns its latest known status.
async<Result<Status>> decide(Node& node, std::string id, Decision decision, const Exchange& by);

std::shared_ptr<SagaService> block_service(std::shared_ptr<Node> node);

}  // namespace drom::saga
