// One MariaDB or MySQL session over libmariadb: settings, prepared statements, values. Every call
// blocks, so it runs on a worker thread (lane), one at a time. Owned by the pool.
#pragma once

#include <mariadb/mysql.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drom/base/time.hpp"
#include "drom/sql/database.hpp"
#include "sql/failover/server.hpp"
#include "sql/mysql/mysql_text.hpp"
#include "sql/server_options.hpp"
#include "sql/session_zone.hpp"
#include "sql/statement_cache.hpp"

namespace drom::sql {

struct MysqlOptions : ServerOptions {
  // `automatic`: verified TLS; on localhost, only encrypted if the server supports it.
  enum class Tls : uint8_t { automatic, disable, prefer, require, verify_full };

  std::string host = "localhost";
  unsigned port = 3306;
  std::vector<ServerAddress> further_hosts;
  std::string socket;  // a path; wins over host and port
  std::string database;
  std::string user;
  std::string password;
  Tls tls = Tls::automatic;
  std::string ca_file;    // empty: the system's
  std::string time_zone;  // for Command::server_zone; empty: as the server sets it

  std::vector<ServerAddress> hosts() const;    // of a socket: one, without a name
  Tls tls_for(const std::string& name) const;  // never `automatic`
};

class MysqlConnection {
 public:
  static Result<std::unique_ptr<MysqlConnection>> connect(const MysqlOptions& options,
                                                          ServerPtr server,
                                                          const credentials::Credential& login);
  ~MysqlConnection() = default;
  MysqlConnection(const MysqlConnection&) = delete;
  MysqlConnection& operator=(const MysqlConnection&) = delete;

  // After an error of kind not_connected the outcome is unknown. Check usable() after any error.
  Result<Rows> execute(const Command& command);
  Result<void> script(const std::string& text);
  Result<void> begin(Isolation level = Isolation::server_default);
  Result<void> commit();

  struct Identity {
    std::string server;  // as the server names itself
    unsigned long session = 0;
    ServerPtr place;
  };
  const Identity& identity() const { return identity_; }
  Result<bool> server_is_read_only();

  // As last reported by the server.
  bool in_transaction() const;
  // Leaves no transaction open, or leaves the session unusable.
  void roll_back();
  // The session is alive as far as we know, and has the settings that we gave it.
  bool usable() const;
  // False if the server has closed the socket. Does not wait. For idle sessions only.
  bool still_there() const;

 private:
  struct Closer {
    void operator()(MYSQL* handle) const { mysql_close(handle); }
  };
  struct StatementCloser {
    void operator()(MYSQL_STMT* statement) const { mysql_stmt_close(statement); }
  };
  struct Statement {
    std::unique_ptr<MYSQL_STMT, StatementCloser> handle;
    MysqlText text;
    bool changes = false;  // any rows that it returns are the changed ones
    bool kept = true;      // for the next call
  };

  explicit MysqlConnection(const MysqlOptions& options);
  Result<void> dial(const credentials::Credential& login);
  Result<void> set_up();
  Result<void> run_text(const std::string& sql);
  Result<void> choose_zone();
  Result<void> enter_zone(bool of_server);
  Result<Rows> execute_once(const Command& command);
  Result<Rows> run_unprepared(const Command& command);
  // Null: the server can only run it as text.
  Result<Statement*> prepare(const std::string& sql);
  Result<Rows> run(Statement& statement, const List& params);
  Result<Rows> read(Statement& statement);
  // The time zone of the current statement; null: UTC.
  const SessionZone* zone() const { return zone_ == Zone::server && rules_ ? &*rules_ : nullptr; }
  unsigned status() const;
  Error failure();
  Error failure(MYSQL_STMT* statement);
  Error failure(unsigned code, const char* state, const char* message);

  const MysqlOptions& options_;  // the pool's
  // Freed after the session has gone: closing it then costs one message, not one per statement.
  StatementCache<Statement> statements_;
  std::unique_ptr<MYSQL, Closer> handle_;
  std::optional<Server::Tie> tie_;
  Identity identity_;
  bool mariadb_ = true;
  // The current time zone. Unknown after a user's statement that can have changed it.
  enum class Zone : uint8_t { utc, server, unknown };
  Zone zone_ = Zone::unknown;
  std::string server_zone_;           // empty: UTC
  std::optional<SessionZone> rules_;  // of server_zone_, loaded when first needed
  size_t packet_bytes_max_ = 0;
  bool broken_ = false;
  unsigned stale_ = 0;  // the error by which the current statement must be prepared again
};

}  // namespace drom::sql
