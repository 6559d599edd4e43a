#include "sql/mysql/mysql_connection.hpp"

#include <algorithm>
#include <cctype>

#include "base/text.hpp"
#include "rt/failpoint.hpp"
#include "sql/changed_values.hpp"
#include "sql/dialect/catalog.hpp"
#include "sql/dialect/poll_sql.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/driver_error.hpp"
#include "sql/isolation.hpp"
#include "sql/mysql/mysql_error.hpp"
#include "sql/mysql/mysql_values.hpp"
#include "sql/route_call.hpp"
#include "sql/row_spool.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

// Detects MariaDB's INSERT ... RETURNING and similar statements.
bool changes_rows(std::string_view sql) {
  std::string word;
  for (const char c : sql) {
    if (std::isalpha(static_cast<unsigned char>(c)) != 0) {
      word += small_letter(c);
    } else if (!word.empty()) {
      break;
    }
  }
  return word == "insert" || word == "replace" || word == "delete" || word == "update";
}

// libmariadb cannot read a result with another number of columns than it has prepared, and notices
// that after the statement has run.
constexpr unsigned kOtherColumns = 2057;

bool returns_all_columns(std::string_view sql) {
  const std::vector<std::string_view> tokens = sql_tokens(sql, &kMysql);
  const auto clause =
      std::ranges::find_if(tokens, [](auto one) { return is_one_of(one, "returning"); });
  return std::find(clause, tokens.end(), "*") != tokens.end();
}

// A text that comes out changed if it is read as a number or a time, such as "007" or "1.50".
bool has_numeric_spelling(const Value& value) {
  constexpr size_t kExactDigits = 15;  // of a double
  if (!value.is_readable()) return false;
  const std::string_view text = value.letters();
  if (text.empty() || text.find_first_not_of("0123456789 \t+-.:/eETZ") != text.npos) return false;
  const bool digits = text.find_first_not_of("0123456789") == text.npos;
  return !digits || text.size() > kExactDigits || (text.size() > 1 && text[0] == '0');
}

constexpr size_t kUncachedStatements = 1000;

bool mentions_setting(std::string_view sql, std::string_view name) {
  return std::search(sql.begin(), sql.end(), name.begin(), name.end(),
                     [](char a, char b) { return small_letter(a) == b; }) != sql.end();
}

struct Freer {
  void operator()(MYSQL_RES* result) const { mysql_free_result(result); }
};
using Metadata = std::unique_ptr<MYSQL_RES, Freer>;

// Leaves a cached statement without its rows, and the session without further results.
struct Finish {
  MYSQL_STMT* statement;
  explicit Finish(MYSQL_STMT* s) : statement(s) {}
  Finish(const Finish&) = delete;
  ~Finish() {
    mysql_stmt_free_result(statement);
    while (mysql_stmt_more_results(statement) && mysql_stmt_next_result(statement) == 0)
      mysql_stmt_free_result(statement);
  }
};

}  // namespace

Error MysqlConnection::failure(unsigned code, const char* state, const char* message) {
  // After a failover, a new session can reach the new primary.
  if (ends_session(code) || is_read_only(code, message)) broken_ = true;
  if (ends_session(code)) identity_.place->doubted = true;
  if (is_read_only(code, message)) identity_.place->refused_write = true;
  if (is_stale_statement(code)) stale_ = code;
  if (is_statement_limit(code)) uncached_ = kUncachedStatements;
  return mysql_error(code, state, message, mariadb_ ? "MariaDB" : "MySQL");
}
Error MysqlConnection::failure() {
  MYSQL* const mysql = handle_.get();
  return failure(mysql_errno(mysql), mysql_sqlstate(mysql), mysql_error(mysql));
}
Error MysqlConnection::failure(MYSQL_STMT* statement) {
  return failure(mysql_stmt_errno(statement), mysql_stmt_sqlstate(statement),
                 mysql_stmt_error(statement));
}

unsigned MysqlConnection::status() const {
  unsigned out = 0;
  mariadb_get_infov(handle_.get(), MARIADB_CONNECTION_SERVER_STATUS, &out);
  return out;
}

bool MysqlConnection::in_transaction() const { return (status() & SERVER_STATUS_IN_TRANS) != 0; }

bool MysqlConnection::usable() const {
  return !broken_ && schema_.empty() && (status() & SERVER_STATUS_AUTOCOMMIT) != 0;
}

bool MysqlConnection::still_there() const {
  if (identity_.place->is_left()) return false;
  my_socket socket = -1;
  return mariadb_get_infov(handle_.get(), MARIADB_CONNECTION_SOCKET, &socket) == 0 &&
         is_silent(socket);
}

// KILL QUERY goes over a session of its own.
BlockingSession::Canceller MysqlConnection::canceller() const {
  return [&options = options_, target = identity_](const credentials::Credential& login, bool) {
    const Result<std::unique_ptr<MysqlConnection>> other = connect(options, target.place, login);
    if (!other) return false;
    // Behind a load balancer the number can be that of a stranger's session on another server.
    return (*other)->identity_.server != target.server ||
           (*other)->execute({"KILL QUERY " + std::to_string(target.session), {}}).ok();
  };
}

Result<void> MysqlConnection::run_text(const std::string& sql) {
  if (mysql_real_query(handle_.get(), sql.data(), sql.size()) != 0) return failure();
  if (const Metadata rows{mysql_store_result(handle_.get())}; !rows && mysql_errno(handle_.get()))
    return failure();
  return {};
}

Result<void> MysqlConnection::begin(Isolation level) {
  // Without SESSION the level holds for the next transaction only.
  if (level > (read_committed_ ? Isolation::read_committed : Isolation::server_default))
    if (Result<void> set = run_text("SET TRANSACTION" + isolation_clause(level)); !set) return set;
  return run_text("START TRANSACTION");
}

Result<void> MysqlConnection::commit() {
  constexpr std::string_view kCommit = "COMMIT";
  const auto unknown = [](const char* point) {
    return Error(ErrorKind::not_connected, failpoint_error(point).what);
  };
  if (failpoint("commit.before")) return failpoint_error("commit.before");
  if (mysql_send_query(handle_.get(), kCommit.data(), kCommit.size()) != 0) return failure();
  if (failpoint("commit.sent")) {
    broken_ = true;
    return unknown("commit.sent");
  }
  if (mysql_read_query_result(handle_.get()) != 0) return failure();
  if (failpoint("commit.done")) return unknown("commit.done");
  return {};
}

void MysqlConnection::roll_back() {
  if (!broken_ && in_transaction()) {
    broken_ = !run_text("ROLLBACK");
    has_left_rows = !broken_ && mysql_warning_count(handle_.get()) > 0;
  }
  if (!broken_ && !schema_.empty() && !use_schema("")) broken_ = true;
}

Result<void> MysqlConnection::use_schema(std::string schema) {
  const std::string& name = schema.empty() ? options_.database : schema;
  if (mysql_select_db(handle_.get(), name.c_str()) != 0) return failure();
  schema_ = std::move(schema);
  return {};
}

std::string MysqlConnection::cache_key(const std::string& sql) const {
  return schema_.empty() ? sql : schema_ + '\0' + sql;
}

// Runs a statement that needs the text protocol. All result values are texts.
Result<Rows> MysqlConnection::run_unprepared(const Command& command) {
  MYSQL* const mysql = handle_.get();
  if (mysql_real_query(mysql, command.sql.data(), command.sql.size()) != 0) return failure();
  Rows out;
  const Metadata rows(mysql_store_result(mysql));
  if (!rows) {
    if (mysql_errno(mysql) != 0) return failure();
    out.affected = static_cast<int64_t>(mysql_affected_rows(mysql));
    return out;
  }
  const unsigned columns = mysql_num_fields(rows.get());
  const MYSQL_FIELD* const fields = mysql_fetch_fields(rows.get());
  for (unsigned c = 0; c < columns; ++c) out.columns.emplace_back(fields[c].name);
  while (MYSQL_ROW row = mysql_fetch_row(rows.get())) {
    const unsigned long* const lengths = mysql_fetch_lengths(rows.get());
    List values;
    for (unsigned c = 0; c < columns; ++c)
      values.push_back(row[c] ? Value(std::string(row[c], lengths[c])) : Value());
    out.rows.push_back(std::move(values));
  }
  return out;
}

Result<MysqlConnection::Statement*> MysqlConnection::prepare(const std::string& sql) {
  if (Statement* known = statements_.find(cache_key(sql))) return known;
  Result<MysqlText> text = translate_parameters(sql);
  if (!text) return text.error();
  if (mentions_setting(sql, "isolation")) read_committed_ = false;
  Statement statement;
  statement.handle.reset(mysql_stmt_init(handle_.get()));
  if (!statement.handle) return failure();
  statement.text = std::move(*text);
  statement.changes = changes_rows(sql);
  statement.kept = !statement.changes || !returns_all_columns(sql);
  const std::string& translated = statement.text.sql;
  if (mysql_stmt_prepare(statement.handle.get(), translated.data(), translated.size()) != 0) {
    if (is_unpreparable(mysql_stmt_errno(statement.handle.get())) &&
        statement.text.parameters.empty())
      return nullptr;
    return failure(statement.handle.get());
  }
  if (mysql_stmt_param_count(statement.handle.get()) != statement.text.parameters.size())
    return refused("the statement has parameters where none can be", "write $1, $2, ...", "42000");
  return &statements_.insert(cache_key(sql), std::move(statement));
}

Result<Rows> MysqlConnection::read(Statement& statement, const Command& command) {
  const bool spools = command.spools;
  MYSQL_STMT* const handle = statement.handle.get();
  Rows out;
  const Metadata metadata(mysql_stmt_result_metadata(handle));
  if (!metadata) {
    out.affected = static_cast<int64_t>(mysql_stmt_affected_rows(handle));
    return out;
  }
  MysqlColumns columns(metadata.get(), zone_of(command), command.server_zone, zone_ == Zone::utc);
  out.columns = columns.names();
  // After a migration the statement has the new types, and only the session has the new names.
  for (size_t c = 0;
       handle_->fields && c < std::min<size_t>(handle_->field_count, out.columns.size()); ++c) {
    if (out.columns[c] == handle_->fields[c].name) continue;
    out.columns[c] = handle_->fields[c].name;
    statement.kept = false;
  }
  if (mysql_stmt_bind_result(handle, columns.binds()) != 0) return failure(handle);
  if (!spools && mysql_stmt_store_result(handle) != 0) {
    // The error has ended the rows, but libmariadb would wait for more when it frees them.
    handle->state = MYSQL_STMT_FETCH_DONE;
    return failure(handle);
  }
  if (!spools) out.rows.reserve(mysql_stmt_num_rows(handle));
  RowCollector rows(out, spools);
  while (true) {
    const int code = mysql_stmt_fetch(handle);
    if (code == MYSQL_NO_DATA) break;
    // Only the session has an error that the server sends between rows.
    if (code != 0 && code != MYSQL_DATA_TRUNCATED)
      return mysql_errno(handle_.get()) != 0 ? failure() : failure(handle);
    Result<List> row = columns.row(handle);
    if (!row) return row.error();
    rows.add(std::move(*row));
  }
  out.has_unclear_time = columns.has_unclear_time();
  if (statement.changes) out.affected = static_cast<int64_t>(row_count(out));
  return out;
}

// The server would close the connection on an oversized packet.
Result<void> MysqlConnection::check_packet(size_t bytes) const {
  if (packet_bytes_max_ == 0 || bytes + 1024 <= packet_bytes_max_) return {};
  Error error(ErrorKind::data,
              "the parameters of the statement are larger than the " +
                  std::to_string(packet_bytes_max_) + " bytes that the server takes",
              "raise max_allowed_packet on the server, or send less");
  error.type = "08S01";
  return error;
}

Result<void> MysqlConnection::bind(const MysqlText& text, const Command& command,
                                   MysqlParams& bound) const {
  const List& params = command.params;
  if (params.size() != text.parameter_count)
    return refused("the statement takes " + std::to_string(text.parameter_count) +
                       " parameters and got " + std::to_string(params.size()),
                   "", "07001");
  for (const size_t i : text.parameters) {
    if (Result<void> fits = bound.add(params[i]); !fits) return fits;
    if (const std::optional<ValueChange> change = change_as_local_time(command, params[i], zone()))
      if (Result<void> allowed = report_change(command, *change); !allowed) return allowed;
  }
  return check_packet(bound.bytes());
}

// EXECUTE IMMEDIATE of MariaDB binds values too, and does not count as a prepared statement.
Result<Rows> MysqlConnection::run_immediate(const Command& command) {
  MYSQL* const mysql = handle_.get();
  const Result<MysqlText> text = translate_parameters(command.sql);
  if (!text) return text.error();
  MysqlParams bound(zone());
  if (Result<void> fits = bind(*text, command, bound); !fits) return fits.error();
  const std::string whole = bound.immediate(text->sql);
  if (!check_packet(whole.size())) return run_cached(command);
  if (mentions_setting(command.sql, "isolation")) read_committed_ = false;
  if (mysql_real_query(mysql, whole.data(), whole.size()) != 0)
    return is_unpreparable(mysql_errno(mysql)) && command.params.empty() ? run_unprepared(command)
                                                                         : failure();
  const Metadata result(command.spools ? mysql_use_result(mysql) : mysql_store_result(mysql));
  Rows out =
      result ? MysqlColumns(result.get(), zone_of(command), command.server_zone, zone_ == Zone::utc)
                   .text_rows(result.get(), command.spools)
             : Rows();
  if (mysql_errno(mysql) != 0) return failure();
  if (!result || changes_rows(command.sql))
    out.affected = static_cast<int64_t>(mysql_affected_rows(mysql));
  while (mysql_more_results(mysql)) {
    if (mysql_next_result(mysql) > 0) return failure();
    const Metadata further(mysql_store_result(mysql));
  }
  return out;
}

Result<Rows> MysqlConnection::run(Statement& statement, const Command& command) {
  MysqlParams bound(zone());
  if (Result<void> fits = bind(statement.text, command, bound); !fits) return fits.error();
  MYSQL_STMT* const handle = statement.handle.get();
  const Finish finish(handle);
  if (bound.bytes() > 0 && mysql_stmt_bind_param(handle, bound.binds()) != 0)
    return failure(handle);
  if (mysql_stmt_execute(handle) != 0) return failure(handle);
  return read(statement, command);
}

Result<Rows> MysqlConnection::execute(const Command& command) {
  if (!command.server_zone && command.sql.starts_with("USE ")) {
    const bool enters = command.sql == kMysql.catalog.enter_schema();
    if (enters || command.sql == kMysql.catalog.leave_schema()) {
      const Result<void> used = use_schema(enters ? command.params.at(0).to_text() : "");
      return used ? Result<Rows>(Rows()) : used.error();
    }
  }
  Result<Rows> rows = execute_once(command);
  if (command.server_zone) {
    if (rows) rows->left_state = tracks_state_ && (status() & SERVER_SESSION_STATE_CHANGED) != 0;
    // The server does not tell what a failed statement has left.
    has_state_ |= !rows || rows->left_state;
  }
  if (rows || stale_ == 0 || leading_word(command.sql) == "call") return rows;
  if (stale_ == kOtherColumns && !only_reads(command.sql)) {
    if (in_transaction()) return rows;
    return refused("the statement has taken effect, but a migration has made its result unreadable",
                   "name the columns after RETURNING", "HY000");
  }
  return execute_once(command);
}

Result<Rows> MysqlConnection::execute_once(const Command& command) {
  stale_ = 0;
  if (Result<void> entered = enter_zone(command.server_zone); !entered) return entered.error();
  if (command.server_zone && command.sql.starts_with(kMysqlPolls.exact_times()))
    if (Result<void> left = enter_zone(false); !left) return left.error();
  if (!restrictions_.empty())
    if (Result<void> set = restrict_updates(!options_.own_tables->are_used_by({&command, 1})); !set)
      return set.error();
  if (uncached_ > 0) --uncached_;
  Result<Rows> rows = mariadb_ && uncached_ > 0 ? run_immediate(command) : run_cached(command);
  if (rows) identity_.place->answered = true;
  if (mentions_setting(command.sql, "time_zone")) zone_ = Zone::unknown;
  return rows;
}

Result<Rows> MysqlConnection::run_cached(const Command& command) {
  // MySQL converts a text to the type that it has prepared, and only then notices an ALTER TABLE.
  if (!mariadb_ && command.server_zone && std::ranges::any_of(command.params, has_numeric_spelling))
    statements_.erase(cache_key(command.sql));
  const bool cached = uncached_ == 0;
  Result<Statement*> statement = prepare(command.sql);
  if (cached && uncached_ > 0) {
    statements_.clear();
    if (mariadb_) return run_immediate(command);
    statement = prepare(command.sql);
  }
  if (!statement) return statement.error();
  Result<Rows> rows = *statement ? run(**statement, command) : run_unprepared(command);
  if (stale_ != 0 || uncached_ > 0 || (*statement && !(*statement)->kept))
    statements_.erase(cache_key(command.sql));
  statements_.trim();
  return rows;
}

Result<void> MysqlConnection::script(const std::string& text) {
  MYSQL* const mysql = handle_.get();
  if (Result<void> entered = enter_zone(true); !entered) return entered;
  if (!restrictions_.empty()) {
    const Command whole{text, {}, text == options_.init};
    if (Result<void> set = restrict_updates(!options_.own_tables->are_used_by({&whole, 1})); !set)
      return set;
  }
  if (mysql_set_server_option(mysql, MYSQL_OPTION_MULTI_STATEMENTS_ON) != 0) return failure();
  Result<void> done = begin(Isolation::server_default);
  if (done && mysql_real_query(mysql, text.data(), text.size()) != 0) done = failure();
  while (done) {
    if (const Metadata rows{mysql_store_result(mysql)}; !rows && mysql_errno(mysql) != 0)
      done = failure();
    const int next = done ? mysql_next_result(mysql) : -1;
    if (next > 0) done = failure();
    if (next != 0) break;
  }
  if (mentions_setting(text, "isolation")) read_committed_ = false;
  if (mentions_setting(text, "time_zone")) zone_ = Zone::unknown;
  if (done && in_transaction()) done = commit();
  if (!done) roll_back();
  if (!broken_ && mysql_set_server_option(mysql, MYSQL_OPTION_MULTI_STATEMENTS_OFF) != 0) {
    broken_ = true;
    if (done) done = failure();
  }
  return done;
}

Result<void> MysqlConnection::script_between(const std::string& before, const std::string& text,
                                             const std::string& after) {
  const bool entered = execute({before, {}}).ok();
  Result<void> done = script(text);
  if (entered && !broken_ && !execute({after, {}})) broken_ = true;
  return done;
}

Result<void> MysqlConnection::initialize(const std::string& text) {
  const std::string wait_s = std::to_string(options_.statement_timeout.count() / 1000);
  return script_between(
      "SELECT GET_LOCK(@drom_init := concat_ws(':', 'drom_init', crc32(database())), " + wait_s +
          ")",
      text, "SELECT RELEASE_LOCK(@drom_init)");
}

}  // namespace drom::sql
