// The settings that data sources on a database server have in common.
#pragma once

#include <string>

#include "credentials/login.hpp"
#include "drom/base/time.hpp"

namespace drom::sql {

// Of Azure Database for PostgreSQL and for MySQL.
inline constexpr const char* kAzureDatabaseScope =
    "https://ossrdbms-aad.database.windows.net/.default";

struct ServerOptions {
  std::string name;  // the bean's
  size_t pool_size = 10;
  milliseconds acquire_timeout{10000};
  milliseconds connect_timeout{10000};
  milliseconds statement_timeout{60000};
  size_t statements_max = 256;
  std::string init;          // a script run at open; may be empty
  credentials::Login login;  // if it changes, it wins over the user and password of the driver
};

}  // namespace drom::sql
