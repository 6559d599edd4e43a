// The settings that data sources on a database server have in common.
#pragma once

#include <optional>
#include <string>

#include "credentials/login.hpp"
#include "drom/base/time.hpp"
#include "sql/own_tables.hpp"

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
  bool cleans_sessions = false;
  bool connect_timeout_given = false;
  bool statement_timeout_given = false;  // by the option or the url
  std::vector<Error> warnings;           // about the url, and what the first session has found
  std::shared_ptr<OwnTables> own_tables = std::make_shared<OwnTables>();

  // A timeout of the url, as a number of `unit`; 0 is none. It holds unless the option is given.
  void take_connect_timeout(std::string_view number, milliseconds unit);
  void take_statement_timeout(std::string_view number, milliseconds unit);
  // The warning for a limit of the server or the role that only our default replaces.
  std::optional<Error> replaced_timeout(const std::string& setting, milliseconds theirs) const;
};

}  // namespace drom::sql
