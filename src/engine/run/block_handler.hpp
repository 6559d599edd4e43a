// The error handler of one block that opens a unit of work. It acts after the rollback: it repeats
// the whole block, then sends the dead letter, or leaves the error to the route's policy, which
// repeats nothing more. Event loop thread only.
#pragma once

#include "engine/run/error_policy.hpp"

namespace drom {

// `block` waits, and `policy` has no clauses.
Step with_error_handler(Step block, std::unique_ptr<RoutePolicy> policy);

}  // namespace drom
