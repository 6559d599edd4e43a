// How a command opens the database that its --url names, and reports errors.
#pragma once

#include "app/cli/common.hpp"
#include "drom/sql/database.hpp"
#include "sql/dialect/syntax.hpp"
#include "testing/result_of.hpp"

namespace drom::cli {

int complain(const Error& error);
// Builds `app` with the data source "db". Returns kOk, or an exit code after it has printed the error.
int build_with_database(App& app, const std::string& url, bool create);

// An engine without routes: it owns the connection and the clock, as it does for routes.
class DatabaseSession {
 public:
  // The file of an SQLite database must exist, unless `create`. Null: the error has been printed.
  static std::unique_ptr<DatabaseSession> open(const std::string& url, bool create, int& exit_code);
  DatabaseSession();

  // Sets the table whose lock holder is reported.
  void about(std::string table) { table_ = std::move(table); }
  // For verbs that only read: a lasting lock ends the process with an error.
  void fail_when_locked() { fails_when_locked_ = true; }
  template <class T>
  Result<T> run(async<Result<T>> work) {
    std::optional<Result<T>> out;
    app_.engine().run_now(watched(text_test::store_result(std::move(work), out)));
    return std::move(out).value_or(Error(ErrorKind::bug, "the command did not end"));
  }
  Engine& engine() { return app_.engine(); }
  sql::Database& database() { return *app_.registry().find<sql::Database>("db"); }
  Clock& clock() { return app_.engine().clock(); }
  WallTime now() { return clock().wall(); }

 private:
  async<> watched(async<> work);

  App app_;
  std::string table_;
  bool fails_when_locked_ = false;
};

}  // namespace drom::cli
