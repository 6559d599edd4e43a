// Shows operators the failing and disabled endpoints, and the deliveries that have ended. Those that
// wait are a store of the durable queue. Event loop thread only.
#pragma once

#include "connectors/webhook/customers/tables.hpp"
#include "drom/spi/build_context.hpp"

namespace drom::webhooks {

void add_stores(Lifetime& engine, const Tables& tables, const std::string& environment,
                Clock& clock);
// Those of each service that has run on this database.
void add_stores_of(Lifetime& engine, sql::Database& database, Clock& clock);

}  // namespace drom::webhooks
