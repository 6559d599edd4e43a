// Session setup: connection, TLS and settings.
#include <dlfcn.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>

#include "base/text.hpp"
#include "rt/kept_signals.hpp"
#include "sql/mysql/mysql_connection.hpp"
#include "sql/mysql/mysql_dial.hpp"
#include "sql/mysql/mysql_error.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// Finds the days on which the offset changes, then the quarter of an hour.
constexpr const char* kMysqlZone =
    R"(WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 999),
d (t) AS (SELECT (a.i * 1000 + b.i) * 86400 FROM n AS a CROSS JOIN n AS b
  WHERE a.i < 25 AND a.i * 1000 + b.i < 24835
    AND timestampdiff(SECOND, from_unixtime((a.i * 1000 + b.i) * 86400),
                      from_unixtime((a.i * 1000 + b.i + 1) * 86400)) <> 86400),
c (t) AS (SELECT 0 UNION ALL SELECT d.t + n.i * 900 FROM d CROSS JOIN n WHERE n.i BETWEEN 1 AND 96
  AND timestampdiff(SECOND, from_unixtime(d.t + n.i * 900 - 900),
                    from_unixtime(d.t + n.i * 900)) <> 900)
SELECT t, timestampdiff(SECOND, '1970-01-01', from_unixtime(t)) - t FROM c ORDER BY t)";

// Those that a session gets, and those that a server has by default.
constexpr std::string_view kUsualModes =
    "STRICT_ALL_TABLES STRICT_TRANS_TABLES NO_ZERO_IN_DATE NO_ZERO_DATE ERROR_FOR_DIVISION_BY_ZERO "
    "NO_ENGINE_SUBSTITUTION NO_AUTO_CREATE_USER ONLY_FULL_GROUP_BY TRADITIONAL";
// A reset keeps the database and the role, and does not repeat the server's init_connect.
constexpr const char* kLoginState =
    "SELECT if(@@init_connect = '', concat_ws('/', '', database(), current_role()), NULL)";
constexpr const char* kAllRows = "18446744073709551615";

unsigned whole_seconds(milliseconds time) {
  return static_cast<unsigned>(std::chrono::ceil<std::chrono::seconds>(time).count());
}

// The tar archive has the client's authentication plugins beside the client library.
void use_bundled_plugins(MYSQL* mysql) {
  Dl_info client{};
  if (dladdr(mysql_get_client_info(), &client) == 0) return;  // that text lies in the library
  const auto folder = std::filesystem::path(client.dli_fname).replace_filename("mariadb-plugins");
  std::error_code ignored;
  if (folder.is_absolute() && std::filesystem::is_directory(folder, ignored))
    mysql_options(mysql, MYSQL_PLUGIN_DIR, folder.c_str());
}

Error no_tls(const MysqlOptions& options) {
  return Error(
      ErrorKind::not_connected,
      "cannot connect to MariaDB: the server of data source '" + options.name + "' offers no TLS",
      "let the server have a certificate, or set sslmode=disable in a trusted network");
}

}  // namespace

std::vector<ServerAddress> MysqlOptions::hosts() const {
  if (!socket.empty()) return {ServerAddress()};
  std::vector<ServerAddress> out = {{host, static_cast<uint16_t>(port)}};
  out.insert(out.end(), further_hosts.begin(), further_hosts.end());
  return out;
}

MysqlOptions::Tls MysqlOptions::tls_for(const std::string& name) const {
  if (tls != Tls::automatic) return tls;
  const bool local =
      !socket.empty() || name == "localhost" || name == "::1" || name.starts_with("127.");
  return local ? Tls::prefer : Tls::verify_full;
}

MysqlConnection::MysqlConnection(const MysqlOptions& options)
    : options_(options), statements_(options.statements_max) {}

Result<std::unique_ptr<MysqlConnection>> MysqlConnection::connect(
    const MysqlOptions& options, ServerPtr server, const credentials::Credential& login) {
  std::unique_ptr<MysqlConnection> self(new MysqlConnection(options));
  self->identity_.place = std::move(server);
  if (Result<void> ready = self->dial(login); !ready) return ready.error();
  if (Result<void> ready = self->set_up(); !ready) return ready.error();
  return self;
}

Result<void> MysqlConnection::dial(const credentials::Credential& login) {
  using Tls = MysqlOptions::Tls;
  [[maybe_unused]] static const int kStarted =
      keeping_sigpipe([] { return mysql_server_init(0, nullptr, nullptr); });
  handle_.reset(mysql_init(nullptr));
  if (!handle_) return Error(ErrorKind::transient, "cannot connect to MariaDB: out of memory");
  MYSQL* const mysql = handle_.get();
  const unsigned connect_s = whole_seconds(options_.connect_timeout);
  // The server enforces the statement timeout. This one covers a server that never answers.
  const unsigned answer_s = whole_seconds(options_.statement_timeout) + 5;
  const unsigned protocol = options_.socket.empty() ? MYSQL_PROTOCOL_TCP : MYSQL_PROTOCOL_SOCKET;
  const unsigned no = 0;
  mysql_options(mysql, MYSQL_OPT_CONNECT_TIMEOUT, &connect_s);
  mysql_options(mysql, MYSQL_OPT_READ_TIMEOUT, &answer_s);
  mysql_options(mysql, MYSQL_OPT_WRITE_TIMEOUT, &answer_s);
  mysql_options(mysql, MYSQL_OPT_PROTOCOL, &protocol);  // "localhost" would mean the socket
  mysql_options(mysql, MYSQL_OPT_LOCAL_INFILE, &no);    // the server must not read local files
  mysql_options(mysql, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  mysql_options4(mysql, MYSQL_OPT_CONNECT_ATTR_ADD, "program_name", "drom");
  use_bundled_plugins(mysql);

  const ServerAddress& address = identity_.place->address;
  const Tls tls = options_.tls_for(address.host);
  const my_bool yes = 1;
  const my_bool verify = tls == Tls::verify_full ? 1 : 0;
  if (tls != Tls::disable) mysql_options(mysql, MYSQL_OPT_SSL_ENFORCE, &yes);
  mysql_options(mysql, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verify);
  // Setting a CA file would enable TLS.
  if (tls != Tls::disable && !options_.ca_file.empty())
    mysql_options(mysql, MYSQL_OPT_SSL_CA, options_.ca_file.c_str());

  const auto or_null = [](const std::string& text) {
    return text.empty() ? nullptr : text.c_str();
  };
  const auto connect = [&](const char* host) {
    // CLIENT_FOUND_ROWS: an UPDATE counts the rows that it found, as in the other dialects.
    return mysql_real_connect(mysql, options_.socket.empty() ? host : nullptr, or_null(login.user),
                              or_null(login.secret), or_null(options_.database), address.port,
                              or_null(options_.socket), CLIENT_FOUND_ROWS) != nullptr;
  };
  if (!dial_server(mysql, identity_.place, connect)) {
    Error error = failure();
    error.what = "cannot connect" +
                 (options_.further_hosts.empty() ? "" : " to " + address.text()) + ": " +
                 error.what;
    constexpr unsigned kTlsFailed = 2026;  // in an open session it only means that it has ended
    if (mysql_errno(mysql) == kTlsFailed)
      error.hint =
          "check the server's certificate; sslrootcert names the authority, sslmode sets how "
          "much is checked";
    return error;
  }
  if (tls == Tls::require && !mysql_get_ssl_cipher(mysql)) return no_tls(options_);
  mariadb_ = mariadb_connection(mysql) != 0;
  tie_.emplace(identity_.place, mysql_get_socket(mysql));
  return {};
}

// A reader of Aurora has only innodb_read_only.
Result<bool> MysqlConnection::server_is_read_only() {
  const Result<Rows> told = run_unprepared(Command{"SELECT @@read_only, @@innodb_read_only", {}});
  if (!told && broken_) return told.error();
  return told && std::ranges::any_of(told->rows.at(0), [](const Value& value) {
           return value != Value("0") && value != Value("OFF");
         });
}

// Finds the time zone for statements of routes. A server in UTC needs no switch between them and
// our own statements.
Result<void> MysqlConnection::choose_zone() {
  server_zone_ = options_.time_zone;
  if (server_zone_.empty()) {
    const Result<Rows> told =
        run_unprepared(Command{"SELECT @@session.time_zone, @@system_time_zone", {}});
    if (!told) return told.error();
    server_zone_ = told->rows.at(0).at(0).to_text();
    if (server_zone_ == "SYSTEM" && told->rows[0].at(1) == Value("UTC")) server_zone_.clear();
  }
  if (server_zone_ == "+00:00" || server_zone_ == "UTC") server_zone_.clear();
  return {};
}

Result<void> MysqlConnection::enter_zone(bool of_server) {
  const Zone wanted = of_server && !server_zone_.empty() ? Zone::server : Zone::utc;
  if (wanted == zone_) return {};
  const std::string name = wanted == Zone::utc ? "+00:00" : server_zone_;
  if (Result<void> set = run_text("SET time_zone = '" + name + "'"); !set) return set;
  zone_ = wanted;
  if (wanted == Zone::utc || rules_) return {};
  const Result<Rows> rules = run_unprepared(Command{kMysqlZone, {}});
  if (!rules) return rules.error();
  rules_.emplace(*rules);
  return {};
}

// A value that equals the product's default counts as nobody's choice. A proxy can refuse the query.
Result<void> MysqlConnection::read_settings() {
  const std::string timeout = mariadb_ ? "max_statement_time" : "max_execution_time";
  const Result<Rows> told = run_unprepared(
      {"SELECT floor(@@" + timeout +
           (mariadb_ ? " * 1000), @@tx_isolation" : "), @@transaction_isolation") +
           ", nullif(@@innodb_lock_wait_timeout, 50) * 1000, @@sql_mode, @@sql_safe_updates + 0, "
           "@@sql_select_limit, @@sql_big_selects + 0",
       {}});
  if (!told) return broken_ ? told.error() : Result<void>();
  const List& row = told->rows.at(0);
  for (const auto& [name, value] :
       {std::pair{timeout, row[0]}, {"innodb_lock_wait_timeout", row[2]}})
    if (auto warning = options_.replaced_timeout(name, milliseconds(value.to_int().value_or(0))))
      replaced_.push_back(std::move(*warning));
  if (row[1].raw() == "SERIALIZABLE")
    replaced_.emplace_back(ErrorKind::config,
                           "READ COMMITTED replaces the server's level SERIALIZABLE",
                           "set `isolation` on the transacted blocks that need more");
  std::vector<std::string_view> modes = fields_of(row[3].raw(), ',');
  std::erase_if(modes, [](auto mode) { return mode.empty() || is_one_of(mode, kUsualModes); });
  if (!modes.empty())
    replaced_.emplace_back(ErrorKind::config,
                           "its sessions lack the server's sql_mode " + separated(modes),
                           "write the statements of routes for the strict default mode");
  if (row[4].raw() != "0" || row[5].raw() != kAllRows || row[6].raw() != "1")
    restrictions_ = "SET sql_safe_updates = " + row[4].to_text() +
                    ", sql_select_limit = " + row[5].to_text() +
                    ", sql_big_selects = " + row[6].to_text();
  return {};
}

Result<void> MysqlConnection::restrict_updates(bool on) {
  if (on == restricted_) return {};
  Result<void> set = run_text(
      on ? restrictions_
         : std::string("SET sql_safe_updates = 0, sql_big_selects = 1, sql_select_limit = ") +
               kAllRows);
  if (set) restricted_ = on;
  return set;
}

// A proxy or an old server can refuse it.
Result<void> MysqlConnection::track_state() {
  const Result<void> set = run_text("SET session_track_state_change = 1");
  tracks_state_ = set.ok();
  return broken_ ? set : Result<void>();
}

// The server drops the prepared statements too, but the connection and its login stay.
bool MysqlConnection::clean(bool has_state) {
  if (!options_.cleans_sessions) return !has_state;
  if (!std::exchange(has_state_, false) && !has_state) return true;
  if (login_state_.is_null()) return false;
  statements_.clear();
  repeated_.clear();
  zone_ = Zone::unknown;
  restricted_ = read_committed_ = true;
  if (mysql_reset_connection(handle_.get()) != 0 || !run_text("SET NAMES utf8mb4") ||
      !apply_settings())
    return false;
  const Result<Rows> told = run_unprepared({kLoginState, {}});
  return told && told->rows.at(0).at(0) == login_state_;
}

Result<void> MysqlConnection::apply_settings() {
  const int64_t lock_wait_s = whole_seconds(options_.statement_timeout);
  std::string settings =
      "SET SESSION autocommit = 1, sql_mode = 'STRICT_ALL_TABLES,"
      "NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION', "
      "innodb_lock_wait_timeout = " +
      std::to_string(lock_wait_s);
  // The collation of literals and casts. The client library asks for utf8mb4_general_ci, which
  // clashes with columns of a newer server's default. That one suits all other databases.
  settings +=
      ", collation_connection = if(@@collation_database = 'utf8mb4_general_ci', "
      "'utf8mb4_general_ci', collation(_utf8mb4''))";
  // MySQL limits only SELECT. The lock wait and client timeouts bound its other statements.
  if (mariadb_)
    settings += ", max_statement_time = " +
                std::to_string(static_cast<double>(options_.statement_timeout.count()) / 1000.0);
  else
    settings += ", max_execution_time = " + std::to_string(options_.statement_timeout.count());
  if (Result<void> done = run_text(settings); !done) return done;
  if (Result<void> done = run_text("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"); !done)
    return done;
  return options_.cleans_sessions ? track_state() : Result<void>();
}

Result<void> MysqlConnection::set_up() {
  if (Result<void> known = read_settings(); !known) return known;
  if (Result<void> chosen = choose_zone(); !chosen) return chosen;
  if (Result<void> applied = apply_settings(); !applied) return applied;
  if (options_.cleans_sessions)
    if (const Result<Rows> told = run_unprepared({kLoginState, {}}))
      login_state_ = told->rows.at(0).at(0);
  const Result<Rows> packet =
      run_unprepared(Command{"SELECT @@max_allowed_packet, concat(@@hostname, ':', @@port)", {}});
  if (!packet) return packet.error();
  identity_.server = packet->rows.at(0).at(1).to_text();
  identity_.session = mysql_thread_id(handle_.get());
  packet_bytes_max_ = static_cast<size_t>(packet->rows.at(0).at(0).to_int().value_or(0));
  if (options_.time_zone.empty()) return {};
  Result<void> known = enter_zone(true);
  if (!known) known.error().hint = "timeZone is a zone that the server knows, like +02:00";
  return known;
}

}  // namespace drom::sql
