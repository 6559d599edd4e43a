// SQL Server through ODBC alone, for judges and baselines that must not depend on our sessions.
// Only the connection string and the spelling of parameters are the driver's. Every call blocks;
// an object is used by one thread.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <stdexcept>
#include <thread>
#include <variant>

#include "sql/dialect/catalog.hpp"
#include "sql/sqlserver/odbc.hpp"
#include "sql/sqlserver/odbc_driver.hpp"
#include "sql/sqlserver/sqlserver_text.hpp"

namespace drom::testing {

// Connects when it is first used, and again after a failure, which ends the session.
class BareOdbc {
 public:
  using Param = std::variant<int64_t, std::string>;
  // Cells are the first kCellMax bytes of ASCII texts; NULL is empty.
  using Reader = std::function<void(const std::vector<std::string_view>&)>;

  // Throws std::runtime_error for a wrong URL.
  explicit BareOdbc(const std::string& url) {
    sql::SqlServerOptions options;
    if (const Result<void> read = sql::read_sqlserver_url(url, options); !read)
      throw std::runtime_error(read.error().message());
    const sql::OdbcDriver driver = need(sql::OdbcDriver::choose(options)).value();
    freetds_ = driver.is_freetds();
    target_ =
        to_utf16(need(driver.connection_string(options, options.hosts.front(),
                                               {.user = options.user, .secret = options.password}))
                     .value());
  }
  ~BareOdbc() { close(); }
  BareOdbc(const BareOdbc&) = delete;
  BareOdbc& operator=(const BareOdbc&) = delete;

  // One batch with $1, $2 ..., which is prepared once if it has parameters. False: see trouble().
  bool run(const std::string& text, const std::vector<Param>& params = {},
           const Reader& reader = {}) {
    if ((connection_ || connect()) && execute(text, params, reader)) return true;
    close();
    return false;
  }
  // Batches between lines GO.
  bool script(const std::string& text) {
    return std::ranges::all_of(sql::split_batches(text),
                               [this](const std::string& batch) { return run(batch); });
  }
  const std::string& trouble() const { return trouble_; }

 private:
  static constexpr size_t kCellMax = 4096;
  static constexpr size_t kShortUnits = 4000;  // more needs nvarchar(max)

  struct Parameter {
    int64_t number = 0;
    std::u16string text;
    SQLLEN size = 0;
  };
  struct Cell {
    std::array<char, kCellMax + 1> text{};
    SQLLEN size = 0;
  };
  struct Statement {
    sql::OdbcHandle handle;
    std::vector<size_t> places;  // of each `?` among the given values
    std::vector<Parameter> parameters;
  };

  template <class T>
  static Result<T> need(Result<T> result) {
    if (!result) throw std::runtime_error(result.error().message());
    return result;
  }
  static SQLULEN units_of(const Param& param) {
    const auto* const text = std::get_if<std::string>(&param);
    return text && text->size() > kShortUnits ? 0 : kShortUnits;
  }

  bool fine(const sql::OdbcHandle& handle, SQLRETURN code) {
    const std::vector<sql::Diagnostic> errors = sql::errors_of(handle, code);
    if (!errors.empty()) trouble_ = errors.front().text;
    return errors.empty();
  }

  bool connect() {
    connection_ = sql::make_handle(SQL_HANDLE_DBC, environment_.get());
    SQLSetConnectAttrW(connection_.get(), SQL_ATTR_LOGIN_TIMEOUT, sql::as_attribute(15), 0);
    return fine(connection_,
                SQLDriverConnectW(connection_.get(), nullptr, sql::wide(target_), SQL_NTS, nullptr,
                                  0, nullptr, SQL_DRIVER_NOPROMPT)) &&
           execute(
               "SET NOCOUNT ON; SET XACT_ABORT ON; SET QUOTED_IDENTIFIER ON; SET ARITHABORT ON; SET "
               "LOCK_TIMEOUT 10000",
               {}, {});
  }

  void close() {
    statements_.clear();
    if (connection_ && !SQL_SUCCEEDED(SQLDisconnect(connection_.get()))) {
      SQLEndTran(SQL_HANDLE_DBC, connection_.get(), SQL_ROLLBACK);
      SQLDisconnect(connection_.get());
    }
    connection_.reset();
  }

  bool execute(const std::string& text, const std::vector<Param>& params, const Reader& reader) {
    std::string key = params.empty() ? "" : text;
    for (const Param& param : params) key += units_of(param) == 0 ? 'L' : 'S';
    Statement& statement = statements_[key];
    if (!statement.handle) {
      statement.handle = sql::make_handle(SQL_HANDLE_STMT, connection_.get());
      if (!params.empty() && !prepare(statement, text, params.size())) return false;
    }
    const sql::OdbcHandle& handle = statement.handle;
    if (!params.empty())
      return bind(statement, params) && read(handle, SQLExecute(handle.get()), reader);
    std::u16string units = to_utf16(text);
    return read(handle, SQLExecDirectW(handle.get(), sql::wide(units), SQL_NTS), reader);
  }

  bool prepare(Statement& statement, const std::string& text, size_t count) {
    const sql::SqlServerText translated =
        need(sql::translate_for_sqlserver({text, List(count, Value(true))})).value();
    statement.places = translated.parameters;
    statement.parameters.resize(statement.places.size());
    std::u16string units =
        to_utf16(translated.sql.substr(0, translated.sql.rfind(sql::kStateQuery)));
    return fine(statement.handle, SQLPrepareW(statement.handle.get(), sql::wide(units), SQL_NTS));
  }

  // FreeTDS prepares a statement again after SQLBindParameter, so buffers stay while they fit.
  bool bind(Statement& statement, const std::vector<Param>& params) {
    for (size_t i = 0; i < statement.places.size(); ++i) {
      const Param& given = params[statement.places[i]];
      const auto* const number = std::get_if<int64_t>(&given);
      const std::u16string units = number ? u"" : to_utf16(std::get<std::string>(given));
      Parameter& one = statement.parameters[i];
      const bool fits = units.size() < one.text.size();
      if (!fits) one.text.resize(2 * units.size() + kShortUnits);
      std::ranges::copy(units, one.text.begin());
      one.number = number ? *number : 0;
      one.size = 2 * std::ssize(units);
      if (fits) continue;
      SQLHSTMT handle = statement.handle.get();
      const auto place = static_cast<SQLUSMALLINT>(i + 1);
      // FreeTDS cuts a text of size 0 at kShortUnits.
      const bool as_long = freetds_ && units_of(given) == 0;
      const SQLRETURN code =
          number ? SQLBindParameter(handle, place, SQL_PARAM_INPUT, SQL_C_SBIGINT, SQL_BIGINT, 0, 0,
                                    &one.number, 0, nullptr)
                 : SQLBindParameter(handle, place, SQL_PARAM_INPUT, SQL_C_WCHAR,
                                    as_long ? SQL_WLONGVARCHAR : SQL_WVARCHAR,
                                    as_long ? INT32_MAX / 2 : units_of(given), 0, one.text.data(),
                                    2 * std::ssize(one.text), &one.size);
      if (!fine(statement.handle, code)) return false;
    }
    return true;
  }

  // SQL_NO_DATA from the statement itself means only that it has changed nothing.
  bool read(const sql::OdbcHandle& handle, SQLRETURN code, const Reader& reader) {
    for (bool first = true; first || code != SQL_NO_DATA;
         first = false, code = SQLMoreResults(handle.get())) {
      if (!fine(handle, code)) return false;
      SQLSMALLINT columns = 0;
      SQLNumResultCols(handle.get(), &columns);
      if (columns > 0 && !fetch(handle, static_cast<size_t>(columns), reader)) return false;
    }
    return true;
  }

  bool fetch(const sql::OdbcHandle& handle, size_t columns, const Reader& reader) {
    cells_.resize(columns);
    for (size_t c = 0; c < columns; ++c)
      SQLBindCol(handle.get(), static_cast<SQLUSMALLINT>(c + 1), SQL_C_CHAR, cells_[c].text.data(),
                 kCellMax + 1, &cells_[c].size);
    std::vector<std::string_view> row(columns);
    for (SQLRETURN code = 0; (code = SQLFetch(handle.get())) != SQL_NO_DATA;) {
      if (!fine(handle, code)) return false;
      for (size_t c = 0; c < columns; ++c)
        row[c] = cells_[c].size == SQL_NULL_DATA ? "" : cells_[c].text.data();
      if (reader) reader(row);
    }
    return fine(handle, SQLFreeStmt(handle.get(), SQL_UNBIND));
  }

  bool freetds_ = false;
  std::u16string target_;
  std::string trouble_;
  std::vector<Cell> cells_;
  sql::OdbcHandle environment_ = sql::make_environment();
  sql::OdbcHandle connection_;
  std::map<std::string, Statement> statements_;  // by text and sizes; "": all without parameters
};

// A database that lives as long as this object, on the server of a URL like DROM_TEST_SQLSERVER.
class BareOdbcDatabase {
 public:
  // Throws std::runtime_error.
  BareOdbcDatabase(const std::string& server, const std::string& prefix)
      : name_(prefix + std::to_string(::getpid())),
        url_(server + (!server.contains('?') ? "?" : "&") + "database=" + name_),
        master_(server) {
    if (!master_.run("CREATE DATABASE " + name_) ||
        !master_.run(sql::kSqlserverCatalog.after_create(name_)))
      throw std::runtime_error("cannot create a database on SQL Server: " + master_.trouble());
  }
  ~BareOdbcDatabase() {
    master_.run(sql::kSqlserverCatalog.before_drop(name_));
    // A session can still be ending.
    for (int i = 0; i < 10 && !master_.run(sql::kSqlserverCatalog.drop_database(name_)); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
  BareOdbcDatabase(const BareOdbcDatabase&) = delete;
  BareOdbcDatabase& operator=(const BareOdbcDatabase&) = delete;

  const std::string& name() const { return name_; }
  const std::string& url() const { return url_; }

 private:
  std::string name_;
  std::string url_;
  BareOdbc master_;
};

}  // namespace drom::testing
