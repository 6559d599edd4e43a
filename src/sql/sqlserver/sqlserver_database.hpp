// A data source for SQL Server, over ODBC with FreeTDS or Microsoft's driver. Sessions are READ
// COMMITTED, and an error ends their batch and their transaction. Event loop thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "sql/failover/server.hpp"
#include "sql/server_options.hpp"

namespace boost::asio {
class io_context;
}

namespace drom::sql {

struct SqlServerOptions : ServerOptions {
  enum class Tls : uint8_t { disable, require, verify_full, strict };

  std::vector<ServerAddress> hosts = {{"localhost", 0}};  // port 0: 1433, or that of the instance
  std::string instance;
  std::string database;
  std::string user;
  std::string password;
  Tls tls = Tls::verify_full;
  std::string ca_file;  // empty: the system's
  std::string driver;   // freetds, microsoft, or a name or path of ODBC; empty: the best one
  bool kerberos = false;
  bool entra = false;  // as the AZURE_* variables describe it
  bool read_only = false;
  bool unicode = true;  // false: a route's ASCII texts are varchar
  std::string application = "drom";
  std::map<std::string, std::string> keywords;  // that only Microsoft's driver has
};

// See LaneDriver. An error if the ODBC driver is missing, or cannot do what the options ask for.
Result<std::shared_ptr<Database>> make_sqlserver(SqlServerOptions options,
                                                 boost::asio::io_context& io, Clock& clock,
                                                 Log& log);

// Parses sqlserver://user:password@host:port,host:port/database?sslmode=..., a URL of JDBC, or a
// connection string of ADO.NET or ODBC. The last two can have keywords without a meaning here.
// Options absent from the URL are unchanged. Errors never quote the URL.
Result<void> read_sqlserver_url(std::string_view url, SqlServerOptions& options);
// "disable", "require", "verify-full", "strict".
std::optional<SqlServerOptions::Tls> sqlserver_tls(std::string_view text);

}  // namespace drom::sql
