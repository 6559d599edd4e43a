// Adds to libmariadb's connect what it has no option for: another thread can end it, and it goes to
// one address of a name, while the certificate is checked against the name. Blocks; runs on a lane.
#pragma once

#include <mariadb/mysql.h>

#include <functional>

#include "sql/failover/server.hpp"

namespace drom::sql {

// `connect` calls mysql_real_connect with the host that it gets, and says whether that worked.
bool dial_server(MYSQL* mysql, const ServerPtr& server,
                 const std::function<bool(const char* host)>& connect);

}  // namespace drom::sql
