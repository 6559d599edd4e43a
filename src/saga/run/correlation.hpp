// Finds the correlation under which a saga is stored, where keys belong to tenants. Event loop thread.
#pragma once

#include "drom/model/exchange.hpp"
#include "drom/rt/async.hpp"

namespace drom::saga {

struct Node;

// `written`, if it can be stored with the tenant of the exchange. `what` names it in an error.
Result<std::string> checked_correlation(const Exchange& exchange, std::string written,
                                        const std::string& what);
// For a message with a tenant: tenant_key(), unless only the former key has a saga of that tenant.
// For any other: `written`. A saga that `starts` takes the early signals of the former key.
async<Result<std::string>> own_correlation(Node& node, std::string name, std::string written,
                                           const Exchange& exchange, bool starts);
// The same for a signal, a cancellation or a question. Without a tenant, it also reaches the saga of
// the only tenant that has this key. Errors: `data` if several have it.
async<Result<std::string>> addressed_correlation(Node& node, std::string name, std::string written,
                                                 const Exchange& exchange);

}  // namespace drom::saga
