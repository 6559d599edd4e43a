// A data source for MariaDB or MySQL: a pool of sessions, each on its own worker thread (lane),
// with statements prepared once per session. Sessions are strict, in UTC and READ COMMITTED. The
// server has no notifications, so hints reach this process only. Event loop thread only.
#pragma once

#include <memory>

#include "drom/rt/clock.hpp"
#include "drom/rt/log.hpp"
#include "drom/sql/database.hpp"
#include "sql/mysql/mysql_connection.hpp"

namespace boost::asio {
class io_context;
}

namespace drom::sql {

// See LaneDriver.
std::shared_ptr<Database> make_mysql(MysqlOptions options, boost::asio::io_context& io,
                                     Clock& clock, Log& log);

// Parses mysql://user:password@host:port,host:port/database?socket=...&sslmode=...&sslrootcert=..., with the
// schemes mysql, mariadb, jdbc:mysql and jdbc:mariadb. Options absent from the URL are unchanged.
// Supported JDBC driver parameters keep their meaning; the others are ignored. Errors never quote
// the URL.
Result<void> read_mysql_url(std::string_view url, MysqlOptions& options);
// "disable", "prefer", "require", "verify-full".
std::optional<MysqlOptions::Tls> tls_mode(std::string_view text);

}  // namespace drom::sql
