// SQL for native and foreign outbox tables on MariaDB 10.6+ and MySQL 8.0.17+. Each statement is
// its own transaction, guarded by lease and token: each takes a round trip, and a relay that
// freezes between two must not hold locks. The copy to the archive shares a transaction with its
// delete. Pure; any thread.
#pragma once

#include <string>

#include "outbox/table/sql.hpp"

namespace drom::outbox {

std::string mysql_outbox_ddl(std::string_view table);
std::string mysql_trouble_ddl();
// `shape` must be resolved (check.hpp).
Statements make_mysql_statements(const TableShape& shape, SentPolicy sent);

// Of a row with this key, or by its id when it has none.
std::string mysql_bucket(const std::string& key, const std::string& id);
// The rows `t` of the list $1 whose buckets $3 holds with the token $4, for FROM.
std::string mysql_leased_rows(const TableShape& shape);

}  // namespace drom::outbox
