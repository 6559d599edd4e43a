// Session setup, and the data source that makes sessions.
#include <fcntl.h>

#include "base/lazy_library.hpp"
#include "base/utf8.hpp"
#include "sql/blocking/lane_driver.hpp"
#include "sql/sqlserver/sqlserver_session.hpp"

namespace drom::sql {
namespace {

constexpr SQLINTEGER kAccessTokenAttribute = 1256, kConnectionDeadAttribute = 1244;
constexpr SQLUSMALLINT kFreetdsSocket = 1301;

// Its size in four bytes, and then the token in UTF-16.
std::u16string token_attribute(const std::string& token) {
  const size_t bytes = 2 * token.size();
  return std::u16string{static_cast<char16_t>(bytes), static_cast<char16_t>(bytes >> 16U)} +
         to_utf16(token);
}

Error cannot_connect(const std::vector<Diagnostic>& reported, const SqlServerOptions& options,
                     const ServerAddress& address) {
  const auto has = [&](const char* part) {
    return std::ranges::any_of(reported,
                               [&](const Diagnostic& one) { return one.text.contains(part); });
  };
  Error error = sqlserver_error(reported);
  if (has("open lib"))
    return Error(ErrorKind::config,
                 "the ODBC driver for SQL Server is missing: " + reported[0].text,
                 "install Debian's package tdsodbc, or Microsoft's msodbcsql18");
  if (error.kind != ErrorKind::denied) error.kind = ErrorKind::not_connected;
  // FreeTDS does not say why a handshake has failed.
  if (error.hint.empty() &&
      (has("SSL") || has("Server connection failed") ||
       (reported.size() == 1 && has("Unable to connect to data source"))) &&
      options.tls >= SqlServerOptions::Tls::verify_full)
    error.hint =
        "check the server's certificate and that it has the host's name; sslrootcert names the "
        "authority, and sslmode=require accepts any";
  error.what = "cannot connect to " + address.host + ": " + error.what;
  return error;
}

}  // namespace

SqlServerSession::SqlServerSession(const SqlServerOptions& options, ServerPtr server)
    : options_(options), server_(std::move(server)), statements_(options.statements_max) {}

// Ending the connection first spares a round trip for each prepared statement.
SqlServerSession::~SqlServerSession() {
  {
    const std::lock_guard lock(running_->mutex);
    hangup_.reset();
    running_->tie.reset();
  }
  statements_.clear();
  direct_.reset();
  if (!connection_ || SQL_SUCCEEDED(SQLDisconnect(connection_.get()))) return;
  SQLEndTran(SQL_HANDLE_DBC, connection_.get(), SQL_ROLLBACK);
  SQLDisconnect(connection_.get());
}

Result<void> SqlServerSession::connect(const OdbcDriver& driver,
                                       const credentials::Credential& login) {
  const Result<std::string> text = driver.connection_string(options_, server_->address, login);
  if (!text) return text.error();
  environment_ = make_environment();
  connection_ = make_handle(SQL_HANDLE_DBC, environment_.get());
  if (!connection_)
    return Error(ErrorKind::transient, "cannot connect to SQL Server: out of memory");
  const auto wait = std::chrono::ceil<std::chrono::seconds>(options_.connect_timeout);
  SQLSetConnectAttrW(connection_.get(), SQL_ATTR_LOGIN_TIMEOUT,
                     as_attribute(static_cast<uintptr_t>(wait.count())), 0);
  // Else Microsoft's driver waits for ever for a silent server to confirm a cancel.
  if (!driver.is_freetds())
    SQLSetConnectAttrW(connection_.get(), SQL_ATTR_CONNECTION_TIMEOUT, query_timeout(), 0);
  if (is_access_token(login.secret)) {
    token_ = token_attribute(login.secret);
    SQLSetConnectAttrW(connection_.get(), kAccessTokenAttribute, token_.data(), SQL_IS_POINTER);
  }
  if (find_invalid_utf8(*text) != std::string::npos)
    return Error(ErrorKind::config, "the URL or the login of the data source is not UTF-8");
  std::u16string units = to_utf16(*text);
  const SQLRETURN code = SQLDriverConnectW(connection_.get(), nullptr, wide(units), SQL_NTS,
                                           nullptr, 0, nullptr, SQL_DRIVER_NOPROMPT);
  if (!SQL_SUCCEEDED(code)) {
    Error error = cannot_connect(errors_of(connection_, code), options_, server_->address);
    if (error.type.starts_with("08") || error.type == kInterrupted) server_->doubted = true;
    return error;
  }
  SQLULEN socket = 0;
  freetds_ = driver.is_freetds();
  if (freetds_ && SQL_SUCCEEDED(SQLGetInfo(connection_.get(), kFreetdsSocket, &socket,
                                           sizeof socket, nullptr))) {
    // A child process must not keep a transaction open.
    ::fcntl(static_cast<int>(socket), F_SETFD, FD_CLOEXEC);
    running_->tie.emplace(server_, static_cast<int>(socket));
    hangup_.emplace(running_->tie->socket());
  }
  Result<OdbcHandle> direct = make_statement();
  if (!direct) return direct.error();
  direct_ = std::move(*direct);
  return set_up();
}

// Filtered indexes and computed columns need the ANSI options.
Result<void> SqlServerSession::set_up() {
  changed_ = false;
  return run_text(
      "SET NOCOUNT OFF; SET XACT_ABORT ON; SET IMPLICIT_TRANSACTIONS OFF; SET ROWCOUNT 0; "
      "SET QUOTED_IDENTIFIER ON; SET ANSI_NULLS ON; SET ANSI_NULL_DFLT_ON ON; SET ANSI_PADDING ON; "
      "SET ANSI_WARNINGS ON; SET ARITHABORT ON; SET CONCAT_NULL_YIELDS_NULL ON; "
      "SET NUMERIC_ROUNDABORT OFF; SET TEXTSIZE 2147483647; "
      "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCK_TIMEOUT " +
      std::to_string(options_.statement_timeout.count()));
}

bool SqlServerSession::still_there() const {
  if (server_->is_left()) return false;
  if (running_->tie) return is_silent(running_->tie->socket());
  SQLUINTEGER dead = SQL_CD_FALSE;
  SQLGetConnectAttrW(connection_.get(), kConnectionDeadAttribute, &dead, SQL_IS_UINTEGER, nullptr);
  return dead == SQL_CD_FALSE;
}

// A server that does not confirm in time loses its connection.
BlockingSession::Canceller SqlServerSession::canceller() const {
  return [running = running_](const credentials::Credential&, bool last) {
    const std::lock_guard lock(running->mutex);
    if (!running->statement) return true;
    if (last && running->tie)
      reset_connection(running->tie->socket());
    else
      SQLCancel(running->statement);
    return true;
  };
}

Result<std::shared_ptr<Database>> make_sqlserver(SqlServerOptions options,
                                                 boost::asio::io_context& io, Clock& clock,
                                                 Log& log) {
  if (const Result<void> loaded = load_libraries("sqlserver"); !loaded) return loaded.error();
  const Result<OdbcDriver> driver = OdbcDriver::choose(options);
  if (!driver) return driver.error();
  // A driver must resolve the name that it verifies, and tries all of its addresses.
  for (ServerAddress& one : options.hosts) one.ip = one.host;
  if (!options.login.changes())
    options.login = options.login.with_fixed({.user = options.user, .secret = options.password});
  const auto connect =
      [own = std::make_shared<const SqlServerOptions>(options), driver = *driver](
          const ServerPtr& server,
          const credentials::Credential& login) -> Result<std::unique_ptr<BlockingSession>> {
    for (bool first = true;; first = false) {
      auto session = std::make_unique<SqlServerSession>(*own, server);
      const Result<void> opened = session->connect(driver, login);
      if (opened) return std::unique_ptr<BlockingSession>(std::move(session));
      if (!first || !driver.adapts_to(opened.error())) return opened.error();
    }
  };
  return std::shared_ptr<Database>(std::make_shared<LaneDriver>(
      Dialect::sqlserver, LaneOptions{options, "SQL Server", options.hosts, connect}, io, clock,
      log));
}

}  // namespace drom::sql
