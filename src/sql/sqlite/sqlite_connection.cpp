#include "sql/sqlite/sqlite_connection.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <limits>
#include <utility>

#include "drom/base/json.hpp"
#include "sql/driver_error.hpp"
#include "sql/route_call.hpp"
#include "sql/row_spool.hpp"
#include "sql/sqlite/sqlite_clock.hpp"
#include "sql/sqlite/sqlite_error.hpp"
#include "sql/sqlite/sqlite_names.hpp"
#include "sql/sqlite/sqlite_replay.hpp"
#include "sql/sqlite/sqlite_time.hpp"

namespace drom::sql {
namespace {

// Leaves a cached statement as it was found, so that it holds neither locks nor big values.
struct Reset {
  sqlite3_stmt* statement;
  explicit Reset(sqlite3_stmt* s) : statement(s) {}
  Reset(const Reset&) = delete;
  ~Reset() {
    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
  }
};

Value column_value(sqlite3_stmt* statement, int column) {
  switch (sqlite3_column_type(statement, column)) {
    case SQLITE_INTEGER: return static_cast<int64_t>(sqlite3_column_int64(statement, column));
    case SQLITE_FLOAT: return sqlite3_column_double(statement, column);
    case SQLITE_TEXT: {
      const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(statement, column));
      return std::string(text, static_cast<size_t>(sqlite3_column_bytes(statement, column)));
    }
    case SQLITE_BLOB: {
      const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement, column));
      const auto size = static_cast<size_t>(sqlite3_column_bytes(statement, column));
      return Bytes(size == 0 ? std::string() : std::string(bytes, size));
    }
    default: return nullptr;
  }
}

std::vector<std::string> sqlite_column_names(sqlite3_stmt* statement) {
  std::vector<std::string> out;
  for (int c = 0; c < sqlite3_column_count(statement); ++c) {
    const char* name = sqlite3_column_name(statement, c);
    out.emplace_back(name ? name : "");
  }
  return out;
}

// `value` must stay as it is until the statement is reset: texts and blobs are not copied.
int bind_value(sqlite3_stmt* statement, int position, const Value& value) {
  const auto text = [&](std::string_view t, sqlite3_destructor_type lifetime) {
    // An empty view may carry a null pointer, which SQLite would take for NULL.
    const char* data = t.empty() ? "" : t.data();
    return sqlite3_bind_text64(statement, position, data, t.size(), lifetime, SQLITE_UTF8);
  };
  switch (value.kind()) {
    case Value::Kind::null: return sqlite3_bind_null(statement, position);
    case Value::Kind::boolean:
      return sqlite3_bind_int64(statement, position, *value.as_bool() ? 1 : 0);
    case Value::Kind::integer: return sqlite3_bind_int64(statement, position, *value.as_int());
    case Value::Kind::real: return sqlite3_bind_double(statement, position, *value.as_real());
    case Value::Kind::decimal: return text(value.as_decimal()->digits, SQLITE_STATIC);
    case Value::Kind::text: return text(*value.as_text(), SQLITE_STATIC);
    case Value::Kind::bytes: {
      const std::string_view bytes = value.as_bytes()->view();
      if (value.is_readable()) return text(value.letters(), SQLITE_STATIC);
      if (bytes.empty()) return sqlite3_bind_zeroblob(statement, position, 0);
      return sqlite3_bind_blob64(statement, position, bytes.data(), bytes.size(), SQLITE_STATIC);
    }
    case Value::Kind::time: return text(to_sqlite(*value.as_time()), SQLITE_TRANSIENT);
    case Value::Kind::list:
    case Value::Kind::object: return text(to_json(value), SQLITE_TRANSIENT);
  }
  return SQLITE_MISUSE;
}

// False if the text has only blanks, semicolons and comments.
bool has_statement(sqlite3* db, const char* text, const char* end) {
  while (text < end) {
    sqlite3_stmt* statement = nullptr;
    const char* next = nullptr;
    const int code = sqlite3_prepare_v2(db, text, static_cast<int>(end - text), &statement, &next);
    const bool found = code != SQLITE_OK || statement;
    sqlite3_finalize(statement);
    if (found) return true;
    if (next <= text) return false;
    text = next;
  }
  return false;
}

Result<void> make_folder(const std::string& file) {
  const std::filesystem::path folder = std::filesystem::path(file).parent_path();
  std::error_code failed;
  if (!folder.empty()) std::filesystem::create_directories(folder, failed);
  if (!failed) return {};
  return Error(
      ErrorKind::not_connected,
      "cannot create the folder '" + folder.string() + "' of the database: " + failed.message(),
      "create it, or let `file` point somewhere else");
}

Error file_replaced(const std::string& file, const char* consequence) {
  Error error(ErrorKind::not_connected,
              "the database file '" + file + "' was removed or replaced, " + consequence,
              "put a database there; `sqlite3 FILE '.restore BACKUP'` restores one that is in use");
  error.type = "SQLITE_READONLY_DBMOVED";
  error.blame = Blame::nobody;
  return error;
}

constexpr int kStepsPerCheck = 1000;  // of SQLite's virtual machine
constexpr std::chrono::microseconds kQuickRun{250};
constexpr int kQuickRunsMin = 4;
constexpr int kReopenTries = 3, kReopenPauseMs = 50;

}  // namespace

// SQLite's busy handler backs off, so the longest waiter retries least often. Busy writers would
// then starve a relay in another process.
int SqliteConnection::on_busy(void* self, int tries) {
  const auto& connection = *static_cast<const SqliteConnection*>(self);
  if (tries >= connection.busy_ms_ || is_requested(connection.cancellation_)) return 0;
  sqlite3_sleep(1);
  return 1;
}

// Interrupting from here cannot hit the next statement. A result other than 0 would also fail a
// statement that has just committed.
int SqliteConnection::on_progress(void* self) {
  const auto& connection = *static_cast<const SqliteConnection*>(self);
  const bool late =
      connection.limit_clock_ && connection.limit_clock_->steady() > connection.limit_;
  if (late || is_requested(connection.cancellation_)) sqlite3_interrupt(connection.db_.get());
  return 0;
}

bool SqliteOptions::in_memory() const { return file == ":memory:"; }

void SqliteConnection::Closer::operator()(sqlite3* db) const { sqlite3_close_v2(db); }
void SqliteConnection::Finalizer::operator()(sqlite3_stmt* s) const { sqlite3_finalize(s); }

SqliteConnection::SqliteConnection(const SqliteOptions& options, Role role, Log& log)
    : busy_ms_(static_cast<int>(options.busy_timeout.count())),
      options_(options),
      role_(role),
      log_(log),
      statements_(options.statements_max) {
  if (role == Role::writer)
    replay_ = std::make_unique<SqliteReplay>(options.clock ? options.clock->vfs_name() : nullptr);
}

SqliteConnection::~SqliteConnection() {
  if (db_ && sqlite_has_moved(db_.get())) log_files_.set_aside(db_.get());
}

Result<std::unique_ptr<SqliteConnection>> SqliteConnection::open(const SqliteOptions& options,
                                                                 Role role, Log& log) {
  if (!options.in_memory() && options.creates) {
    if (Result<void> made = make_folder(options.file); !made) return made.error();
  }
  std::unique_ptr<SqliteConnection> self(new SqliteConnection(options, role, log));
  if (Result<void> connected = self->connect(false); !connected) return connected.error();
  return self;
}

Result<void> SqliteConnection::connect(bool again) {
  sqlite3* db = nullptr;
  const int flags = SQLITE_OPEN_READWRITE | (options_.creates && !again ? SQLITE_OPEN_CREATE : 0) |
                    SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
  const char* vfs = options_.clock ? options_.clock->vfs_name() : nullptr;
  if (replay_) vfs = replay_->vfs_name();
  const int code = sqlite3_open_v2(options_.file.c_str(), &db, flags, vfs);
  std::unique_ptr<sqlite3, Closer> opened(db);
  if (code != SQLITE_OK) {
    Error error = db ? sqlite_error(db) : sqlite_error(code, sqlite3_errstr(code));
    error.what += " ('" + options_.file + "')";
    return error;
  }
  if (replay_) replay_->keep_lock(false);
  statements_.clear();
  log_files_ = {};
  db_ = std::move(opened);
  sqlite3_busy_handler(db, on_busy, this);
  sqlite3_progress_handler(db, kStepsPerCheck, on_progress, this);
  if (options_.confined) sqlite3_limit(db, SQLITE_LIMIT_ATTACHED, 0);
  add_time_function(db);
  add_name_functions(db);
  if (replay_) replay_->attach(db);
  std::string pragmas = "PRAGMA foreign_keys = ON; PRAGMA synchronous = " +
                        (options_.confined ? "OFF" : options_.synchronous) + ";";
  // WAL lets readers work beside the writer. A reader opens as a writer would, because WAL needs
  // its shared memory file, and is held to reading by query_only.
  if (role_ == Role::writer || again) pragmas += "PRAGMA journal_mode = WAL;";
  if (role_ == Role::reader) pragmas += "PRAGMA query_only = ON;";
  if (Result<void> set = run_text(pragmas.c_str()); !set) {
    set.error().what += " ('" + options_.file + "')";
    return set;
  }
  log_files_ = SqliteLogFiles(db);
  // Each RETURNING allocates and frees a page cache, for which glibc would shrink and grow its heap.
  // It keeps twice the size of the largest block that was freed (mallopt(3), M_MMAP_THRESHOLD).
  if (role_ == Role::writer) sqlite3_free(sqlite3_malloc(1 << 20));
  if (role_ == Role::reader || options_.init.empty()) return {};
  Result<void> done = run_script(options_.init);
  if (!done) done.error().what += " (in `init` of data source '" + options_.name + "')";
  return done;
}

Result<void> SqliteConnection::follow_file() {
  if (in_transaction()) return {};
  if (sqlite_has_moved(db_.get())) {
    // An empty file is a copy that has just begun.
    std::error_code missing;
    if (std::filesystem::file_size(options_.file, missing) == 0 || missing)
      return file_replaced(options_.file, "and no database is in its place");
    if (!log_files_.set_aside(db_.get()))
      return file_replaced(options_.file, "and its old write-ahead log cannot be moved away");
    replaced_ = true;
  }
  if (!replaced_) return {};
  Result<void> connected = connect(true);
  // Two connections that turn a file to WAL at once do not wait for each other.
  for (int tries = 0; tries < kReopenTries && !connected && connected.error().type == "SQLITE_BUSY";
       ++tries) {
    sqlite3_sleep(kReopenPauseMs);
    connected = connect(true);
  }
  if (!connected) {
    connected.error().kind = ErrorKind::not_connected;  // no message is at fault
    return connected;
  }
  replaced_ = false;
  if (role_ == Role::writer)
    log_.warn("sql", "the file '" + options_.file + "' of data source '" + options_.name +
                         "' was replaced; work goes on with what the new file holds");
  return {};
}

Result<void> SqliteConnection::run_text(const char* sql) {
  if (sqlite3_exec(db_.get(), sql, nullptr, nullptr, nullptr) != SQLITE_OK)
    return sqlite_error(db_.get());
  return {};
}

bool SqliteConnection::in_transaction() const { return sqlite3_get_autocommit(db_.get()) == 0; }

void SqliteConnection::roll_back() {
  if (!in_transaction()) return;
  // It fails only when the transaction is gone already.
  sqlite3_exec(db_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
}

bool SqliteConnection::breaks_foreign_keys() const {
  int broken = 0;
  int unused = 0;
  sqlite3_db_status(db_.get(), SQLITE_DBSTATUS_DEFERRED_FKS, &broken, &unused, 0);
  return broken != 0;
}

int64_t SqliteConnection::last_rowid() const { return sqlite3_last_insert_rowid(db_.get()); }
void SqliteConnection::set_last_rowid(int64_t id) { sqlite3_set_last_insert_rowid(db_.get(), id); }

void SqliteConnection::limit(const Clock* clock, milliseconds time) {
  limit_clock_ = clock;
  if (clock) limit_ = clock->steady() + time;
}

void SqliteConnection::note_time(std::string_view sql, std::chrono::nanoseconds took) {
  if (Statement* const statement = statements_.find(sql))
    statement->quick_runs =
        took > kQuickRun ? 0 : std::min(statement->quick_runs + 1, kQuickRunsMin);
}

bool SqliteConnection::has_been_quick(std::string_view sql) {
  const Statement* const statement = statements_.find(sql);
  return statement && statement->quick_runs == kQuickRunsMin;
}

Result<SqliteConnection::Statement*> SqliteConnection::prepare(const std::string& sql) {
  if (Statement* known = statements_.find(sql)) return known;
  sqlite3_stmt* handle = nullptr;
  const char* tail = nullptr;
  if (sql.size() > static_cast<size_t>(std::numeric_limits<int>::max()))
    return refused("the statement is too long", "", "SQLITE_TOOBIG");
  const int code = sqlite3_prepare_v3(db_.get(), sql.c_str(), static_cast<int>(sql.size()),
                                      SQLITE_PREPARE_PERSISTENT, &handle, &tail);
  Statement statement;
  statement.handle.reset(handle);
  if (code != SQLITE_OK) return sqlite_error(db_.get());
  if (!handle) return refused("the statement is empty", "write one SQL statement", "SQLITE_ERROR");
  if (has_statement(db_.get(), tail, sql.c_str() + sql.size()))
    return refused("more than one statement in one call",
                   "give each statement its own call or use a script", "SQLITE_ERROR");
  const int positions = sqlite3_bind_parameter_count(handle);
  for (int i = 1; i <= positions; ++i) {
    const char* name = sqlite3_bind_parameter_name(handle, i);
    const std::string_view text = name ? name : "?";
    size_t number = 0;
    const auto parsed = text.starts_with('$')
                            ? std::from_chars(text.data() + 1, text.data() + text.size(), number)
                            : std::from_chars_result{nullptr, std::errc::invalid_argument};
    if (parsed.ec != std::errc() || parsed.ptr != text.data() + text.size() || number == 0)
      return refused("parameter '" + std::string(text) + "' has no number", "write $1, $2, ...",
                     "SQLITE_ERROR");
    statement.parameters.push_back(number - 1);
    statement.parameter_count = std::max(statement.parameter_count, number);
  }
  statement.columns = sqlite_column_names(handle);
  return &statements_.insert(sql, std::move(statement));
}

Result<void> SqliteConnection::bind(const Statement& statement, const List& params) {
  if (params.size() != statement.parameter_count)
    return refused("the statement takes " + std::to_string(statement.parameter_count) +
                       " parameters and got " + std::to_string(params.size()),
                   "", "SQLITE_RANGE");
  for (size_t i = 0; i < statement.parameters.size(); ++i) {
    const Value& value = params[statement.parameters[i]];
    const int code = bind_value(statement.handle.get(), static_cast<int>(i + 1), value);
    if (code != SQLITE_OK) return sqlite_error(db_.get());
  }
  return {};
}

Result<Rows> SqliteConnection::run(Statement& statement, const Command& command,
                                   const Cancellation* cancellation) {
  if (is_requested(cancellation)) return statement_cancelled();
  sqlite3_stmt* const handle = statement.handle.get();
  const Reset reset(handle);
  if (Result<void> bound = bind(statement, command.params); !bound) return bound.error();
  Rows out;
  RowCollector rows(out, command.spools);
  const auto changes_before = sqlite3_total_changes64(db_.get());
  while (true) {
    cancellation_ = cancellation;
    const int code = sqlite3_step(handle);
    cancellation_ = nullptr;
    if (code == SQLITE_DONE) break;
    if (code != SQLITE_ROW) {
      Error error = sqlite_error(db_.get());
      suspect_omitted_column(error, sqlite3_sql(handle));
      return error;
    }
    const auto columns = static_cast<size_t>(sqlite3_data_count(handle));
    List row;
    row.reserve(columns);
    for (size_t c = 0; c < columns; ++c) row.push_back(column_value(handle, static_cast<int>(c)));
    rows.add(std::move(row));
  }
  // A schema change compiles the statement again, and `SELECT *` can then have other columns.
  const int compilations = sqlite3_stmt_status(handle, SQLITE_STMTSTATUS_REPREPARE, 0);
  if (std::exchange(statement.compilations, compilations) != compilations)
    statement.columns = sqlite_column_names(handle);
  out.columns = statement.columns;
  // sqlite3_changes alone would report the previous statement after a SELECT or a DDL statement.
  if (sqlite3_total_changes64(db_.get()) != changes_before)
    out.affected = sqlite3_changes64(db_.get());
  return out;
}

Result<Rows> SqliteConnection::execute(const Command& command, const Cancellation* cancellation) {
  if (Result<void> current = follow_file(); !current) return current.error();
  if (command.sql == "COMMIT" && sqlite_has_moved(db_.get()))
    return file_replaced(options_.file, "so the transaction was rolled back");
  if (options_.cleans_sessions && command.server_zone && !lasting_ &&
      leading_word(command.sql) == "create")
    lasting_ = temporary_objects();
  Result<Statement*> statement = prepare(command.sql);
  if (!statement) return statement.error();
  Result<Rows> rows = run(**statement, command, cancellation);
  if (lasting_ && !in_transaction()) drop_temporary_objects();
  statements_.trim();
  return rows;
}

// For each, the statement that drops it.
std::vector<List> SqliteConnection::temporary_objects() {
  const Command list{
      R"(SELECT printf('DROP %s IF EXISTS temp."%w"', type, name) FROM sqlite_temp_master)", {}};
  Result<Statement*> statement = prepare(list.sql);
  Result<Rows> rows = statement ? run(**statement, list, nullptr) : statement.error();
  return rows ? std::move(rows->rows) : std::vector<List>();
}

void SqliteConnection::drop_temporary_objects() {
  const std::vector<List> lasting = *std::exchange(lasting_, std::nullopt);
  for (const List& object : temporary_objects()) {
    const std::string drop = object.at(0).to_text();
    // SQLite's own tables and indexes cannot be dropped.
    if (std::ranges::count(lasting, object) > 0 || drop.find("\"sqlite_") != std::string::npos)
      continue;
    if (const Result<void> dropped = run_text(drop.c_str()); !dropped)
      log_.warn("sql", "data source '" + options_.name +
                           "' keeps a temporary table: " + dropped.error().what);
  }
}

Result<std::optional<Rows>> SqliteConnection::query(const Command& command,
                                                    const Cancellation* cancellation) {
  if (Result<void> current = follow_file(); !current) return current.error();
  Result<Statement*> statement = prepare(command.sql);
  if (!statement) return statement.error();
  if (!sqlite3_stmt_readonly((*statement)->handle.get())) return std::optional<Rows>();
  Result<Rows> rows = run(**statement, command, cancellation);
  statements_.trim();
  if (!rows) return rows.error();
  return std::optional<Rows>(std::move(*rows));
}

Result<void> SqliteConnection::script(const std::string& text) {
  const Result<void> current = follow_file();
  return current ? run_script(text) : current;
}

Result<void> SqliteConnection::run_script(const std::string& text) {
  if (Result<void> begun = run_text("BEGIN IMMEDIATE"); !begun) return begun;
  Result<void> done = run_text(text.c_str());
  if (done) done = run_text("COMMIT");
  if (!done) roll_back();
  return done;
}

}  // namespace drom::sql
