// What a relay needs to know about the steps of its own route. Load time.
#pragma once

#include "outbox/relay/relay.hpp"
#include "spi/route_graph.hpp"

namespace drom::outbox {

// Lets those questions of `options` that are not null be answered from `graph`, which outlives them.
void ask_route(const RouteGraph& graph, const std::string& route, const sql::Database& database,
               OutboxOptions& options);

}  // namespace drom::outbox
