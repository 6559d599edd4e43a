// What `drom doctor` checks for every reader of a replication slot. Event loop thread.
#pragma once

#include "drom/sql/database.hpp"
#include "spi/checkup.hpp"

namespace drom::outbox {

// The settings of the server, the rights of the user, and a session for replication. Returns the
// facts of read_cdc_server(), or nothing if they cannot be read.
async<List> check_cdc_server(sql::Database& database, std::string reader, Findings& out);
async<> check_slot(sql::Database& database, std::string name, Findings& out);

}  // namespace drom::outbox
