// The log has a commit before its synchronous standbys do. Until then other sessions do not see it,
// and a failover can take it back, so a stream must not pass it on. Event loop thread only.
#pragma once

#include "outbox/table/cdc_slot.hpp"

namespace drom::outbox {

// Holds each transaction of `stream` back while it still runs. `database` and `clock` outlive it.
std::unique_ptr<sql::ReplicationStream> only_visible_commits(
    std::unique_ptr<sql::ReplicationStream> stream, sql::Database& database, Clock& clock);

}  // namespace drom::outbox
