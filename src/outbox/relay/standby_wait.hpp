// The option minStandbys: holds the events of a relay on PostgreSQL until standbys have flushed them,
// so that no failover takes back an event that was sent. Event loop thread.
#pragma once

#include "outbox/relay/relay.hpp"

namespace drom::outbox {

// `relay` itself without that option.
std::unique_ptr<Consumer> waiting_for_standbys(std::unique_ptr<Consumer> relay,
                                               const OutboxServices& services,
                                               const OutboxOptions& options);

// How many standbys stream. A config error if this role cannot see how far they are.
async<Result<int64_t>> count_standbys(sql::Database& database);

}  // namespace drom::outbox
