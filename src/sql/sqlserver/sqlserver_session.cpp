#include "sql/sqlserver/sqlserver_session.hpp"

#include "base/utf8.hpp"
#include "rt/failpoint.hpp"
#include "sql/column.hpp"
#include "sql/dialect/syntax.hpp"
#include "sql/driver_error.hpp"
#include "sql/isolation.hpp"
#include "sql/route_call.hpp"
#include "sql/tokens.hpp"

namespace drom::sql {
namespace {

constexpr milliseconds kDefinitionAge{1000};
constexpr size_t kKeptBytesMax = 1024 * 1024;  // of the buffers of a prepared statement

bool has_readable_bytes(const Value& value) { return value.is_bytes() && value.is_readable(); }

}  // namespace

Error SqlServerSession::failure(const std::vector<Diagnostic>& reported) {
  Error error = sqlserver_error(reported);
  if (error.kind == ErrorKind::not_connected) server_->doubted = broken_ = true;
  // After a failover, a new session can reach the new primary.
  if (error.type == kReadOnlyDatabase) server_->refused_write = broken_ = true;
  if (error.type == kInterrupted) broken_ = true;
  return error;
}

// After the timeout of locks, which keeps the session.
SQLPOINTER SqlServerSession::query_timeout() const {
  const auto wait = std::chrono::ceil<std::chrono::seconds>(options_.statement_timeout);
  return as_attribute(static_cast<uintptr_t>(wait.count() + 1));
}

Result<OdbcHandle> SqlServerSession::make_statement() {
  OdbcHandle out = make_handle(SQL_HANDLE_STMT, connection_.get());
  if (!out) return failure(errors_of(connection_, SQL_ERROR));
  SQLSetStmtAttrW(out.get(), SQL_ATTR_QUERY_TIMEOUT, query_timeout(), 0);
  return out;
}

// An error can follow rows, as after OUTPUT, so all results are read.
std::vector<Diagnostic> SqlServerSession::read_results(const OdbcHandle& statement, SQLRETURN code,
                                                       Rows& out) {
  std::optional<int64_t> own_count;
  // SQL_NO_DATA from the statement itself means only that it has changed nothing.
  for (bool first = true;; first = false, code = SQLMoreResults(statement.get())) {
    std::vector<Diagnostic> errors = errors_of(statement, code);
    if (!errors.empty() || (code == SQL_NO_DATA && !first)) return errors;
    SQLSMALLINT columns = 0;
    if (!SQL_SUCCEEDED(SQLNumResultCols(statement.get(), &columns)) || columns == 0) continue;
    Rows one;
    errors = read_result(statement, columns, spools_, one);
    if (!errors.empty()) return errors;
    if (one.columns[0] == kAffectedColumn && !one.rows.empty()) {
      own_count = integer(one.rows[0][0]);
    } else if (one.columns[0] == kRowsColumn && !one.rows.empty()) {
      out.affected = own_count.value_or(integer(one.rows[0].front()));
      depth_ = integer(one.rows[0].back());
      known_ = true;
    } else if (out.columns.empty()) {
      out = std::move(one);
    }
  }
}

Result<Rows> SqlServerSession::run(const OdbcHandle& statement, const std::string& sql) {
  const auto publish = [this](SQLHSTMT handle) {
    const std::lock_guard lock(running_->mutex);
    running_->statement = handle;
  };
  std::u16string text = to_utf16(sql);
  Rows out;
  known_ = false;
  publish(statement.get());
  const std::vector<Diagnostic> errors = read_results(
      statement,
      sql.empty()
          ? SQLExecute(statement.get())
          : SQLExecDirectW(statement.get(), wide(text), static_cast<SQLINTEGER>(text.size())),
      out);
  publish(nullptr);
  if (errors.empty()) {
    server_->answered = true;
    return out;
  }
  Error error = failure(errors);
  if (!broken_ && !SQL_SUCCEEDED(SQLFreeStmt(statement.get(), SQL_CLOSE))) broken_ = true;
  return error;
}

Result<void> SqlServerSession::run_text(const std::string& sql) {
  const Result<Rows> done = run(direct_, sql + ";" + std::string(kStateQuery));
  return done ? Result<void>() : done.error();
}

Result<void> SqlServerSession::bind(Statement& statement, std::vector<OdbcParameter> parameters) {
  for (size_t i = 0; i < parameters.size(); ++i) {
    const auto& [type, bytes] = parameters[i];
    std::string& buffer = statement.buffers[i];
    const bool fits = bytes.size() < buffer.size();
    if (!fits)
      buffer.resize(bytes.size() > kKeptBytesMax ? bytes.size() + 2 : 2 * bytes.size() + 64);
    std::ranges::copy(bytes, buffer.begin());
    statement.sizes[i] = std::ssize(bytes);
    if (fits) continue;
    const SQLRETURN code =
        SQLBindParameter(statement.handle.get(), static_cast<SQLUSMALLINT>(i + 1), SQL_PARAM_INPUT,
                         type.in_c, type.in_sql, type.size, type.digits, buffer.data(),
                         std::ssize(buffer), &statement.sizes[i]);
    if (!SQL_SUCCEEDED(code)) return failure(errors_of(statement.handle, code));
  }
  return {};
}

Result<Rows> SqlServerSession::run_prepared(const std::string& sql,
                                            std::vector<OdbcParameter> parameters) {
  std::string key = sql;
  for (const auto& [type, bytes] : parameters)
    key += {static_cast<char>(type.in_sql), static_cast<char>(type.size),
            static_cast<char>(type.digits)};
  Statement* statement = statements_.find(key);
  if (!statement) {
    Result<OdbcHandle> handle = make_statement();
    if (!handle) return handle.error();
    std::u16string text = to_utf16(sql);
    const SQLRETURN code =
        SQLPrepareW(handle->get(), wide(text), static_cast<SQLINTEGER>(text.size()));
    if (!SQL_SUCCEEDED(code)) return failure(errors_of(*handle, code));
    statement =
        &statements_.insert(key, {std::move(*handle), std::vector<std::string>(parameters.size()),
                                  std::vector<SQLLEN>(parameters.size())});
  }
  const Result<void> bound = bind(*statement, std::move(parameters));
  Result<Rows> rows = bound ? run(statement->handle, "") : bound.error();
  size_t kept = 0;
  for (const std::string& buffer : statement->buffers) kept += buffer.size();
  if (broken_) return rows;
  if (!rows || kept > kKeptBytesMax) statements_.erase(key);
  statements_.trim();
  return rows;
}

Result<Rows> SqlServerSession::execute_as(const Command& command, TextsAs texts, const char* null) {
  if (find_invalid_utf8(command.sql) != std::string::npos)
    return refused("the statement is not UTF-8", "", "22021");
  const Result<SqlServerText> text = translate_for_sqlserver(command, null);
  if (!text) return text.error();
  std::vector<OdbcParameter> parameters;
  for (const size_t i : text->parameters) {
    Result<OdbcParameter> one = to_parameter(command.params[i], texts);
    if (!one) return one.error();
    if (freetds_) one->type = for_freetds(one->type);
    parameters.push_back(std::move(*one));
  }
  changed_ = changed_ || (text->sets_options && command.server_zone);
  moved_ = moved_ || text->changes_database;
  if (options_.cleans_sessions) find_context_changes(command.sql, context_);
  Result<Rows> rows = parameters.empty() && !text->hides_counts
                          ? run(direct_, text->sql)
                          : run_prepared(text->sql, std::move(parameters));
  if (!rows || known_) return rows;
  const Result<Rows> state = run(direct_, std::string(kStateQuery));
  return state ? rows : state;
}

Result<Rows> SqlServerSession::execute(const Command& command) {
  spools_ = command.spools;
  const bool narrow = command.server_zone && !options_.unicode;
  const TextsAs texts = narrow ? TextsAs::narrowest : TextsAs::unicode;
  Result<Rows> rows = execute_as(command, texts);
  const auto did_not_compile = [&](const char* type) {
    return !rows && rows.error().type == type &&
           sql_statements(command.sql, &kSqlserver).size() == 1 &&
           run(direct_, std::string(kStateQuery)) && in_transaction() == begun_;
  };
  if (did_not_compile(kUntypedNull)) rows = execute_as(command, texts, "CAST(NULL AS nvarchar(1))");
  // A body that can be read is sent as a text, and only the server knows the column's type.
  if (did_not_compile(kNeedsBytes) &&
      std::ranges::count_if(command.params, has_readable_bytes) == 1)
    rows = execute_as(command, TextsAs::received);
  const bool reads = only_reads(command.sql);
  // The statement can have committed before the server saw the request to end it.
  if (!rows && rows.error().type == kInterrupted && !begun_ && !reads) {
    rows.error().kind = ErrorKind::timeout;
    rows.error().what += "; whether the work was committed is unknown";
  }
  // The batch has not reached its own cleanup.
  if (!rows && has_words(sql_tokens(command.sql, &kSqlserver), "#|identity_insert")) broken_ = true;
  if (!rows) return rows;
  // A COMMIT would only count down.
  if (depth_ > 1)
    return refused("a statement has opened a transaction inside another",
                   "leave BEGIN, COMMIT and ROLLBACK to the transacted block", "25001");
  if (reads) rows->affected = 0;
  // Babelfish counts no rows that OUTPUT returns.
  if (rows->affected == 0 && !rows->rows.empty() &&
      is_one_of(leading_word(command.sql), "insert update delete") &&
      sql_statements(command.sql, &kSqlserver).size() == 1)
    rows->affected = std::ssize(rows->rows);
  return rows;
}

Result<void> SqlServerSession::begin(Isolation level) {
  begun_ = true;
  if (level <= Isolation::read_committed) return run_text("BEGIN TRANSACTION");
  changed_ = true;
  return run_text("SET TRANSACTION" + isolation_clause(level) + "; BEGIN TRANSACTION");
}

Result<void> SqlServerSession::commit() {
  if (failpoint("commit.before")) return failpoint_error("commit.before");
  Result<void> done = run_text("COMMIT TRANSACTION");
  if (!done && done.error().type == kInterrupted) done.error().kind = ErrorKind::not_connected;
  for (const char* const point : {"commit.sent", "commit.done"})
    if (done && failpoint(point))
      done = Error(ErrorKind::not_connected, failpoint_error(point).what);
  return done;
}

bool SqlServerSession::clear_context(bool alone) {
  ContextChanges all = std::exchange(context_, {});
  // lint: allow(clock) on the lane, and a migration changes a procedure in real time
  if (const SteadyTime now = std::chrono::steady_clock::now();
      now > procedures_read_ + kDefinitionAge) {
    procedures_.clear();
    procedures_read_ = now;
  }
  std::vector<std::string> unread(all.procedures.begin(), all.procedures.end());
  while (!unread.empty()) {
    const auto [known, is_new] = procedures_.try_emplace(std::move(unread.back()));
    unread.pop_back();
    if (is_new) {
      const Result<Rows> text =
          execute_as({"SELECT object_definition(object_id($1))", {known->first}}, TextsAs::unicode);
      if (!text) return false;
      if (!text->rows.empty()) find_context_changes(text->rows[0][0].raw(), known->second);
      known->second.is_hidden = text->rows.empty() || text->rows[0][0].is_null();
    }
    if (alone && (known->second.sets_other || !known->second.keys.empty()))
      remark = "procedure " + known->first +
               " sets the context of the session, which ends with its statement (if later steps "
               "need it, put them into one transacted block)";
    all.sets_other |=
        known->second.sets_other || (known->second.is_hidden && options_.cleans_sessions);
    all.keys.insert(known->second.keys.begin(), known->second.keys.end());
    for (const std::string& inner : known->second.procedures)
      if (all.procedures.insert(inner).second) unread.push_back(inner);
  }
  if (all.sets_other || all.changes_user) return false;
  // This fails for a key that is read-only.
  return std::ranges::all_of(all.keys, [this](const std::string& key) {
    return run_text("EXEC sp_set_session_context " + key + ", NULL").ok();
  });
}

// Also restores the options and the context, because the session goes back to the pool.
void SqlServerSession::roll_back() {
  const bool alone = !std::exchange(begun_, false);
  broken_ = broken_ || moved_;
  if (!broken_ && (!known_ || depth_ > 0) && !run_text("IF @@TRANCOUNT > 0 ROLLBACK TRANSACTION"))
    broken_ = true;
  if (!broken_ && changed_ && !set_up()) broken_ = true;
  if (!broken_ && !clear_context(alone)) broken_ = true;
}

Result<void> SqlServerSession::run_script(const std::string& first, const std::string& text) {
  if (Result<void> begun = begin(Isolation::server_default); !begun) return begun;
  for (const std::string& batch : split_batches(first + text))
    if (const Result<Rows> done = execute({batch, {}, true}); !done) return done.error();
  return in_transaction() ? commit() : Result<void>();
}

Result<void> SqlServerSession::initialize(const std::string& text) {
  return run_script(
      "DECLARE @got int; EXEC @got = sp_getapplock 'drom_init', 'Exclusive', 'Transaction'; "
      "IF @got < 0 THROW 51205, 'another process still runs its init', 1\nGO\n",
      text);
}

Result<bool> SqlServerSession::server_is_read_only() {
  const Result<Rows> told =
      execute({"SELECT CAST(databasepropertyex(db_name(), 'Updateability') AS nvarchar(20))", {}});
  if (!told) return told.error();
  return told->rows.at(0).at(0) == Value("READ_ONLY");
}

}  // namespace drom::sql
