// What `drom saga`, `groups` and `timers` do with the tables of a database: create them, check them,
// and show them with their own columns.
#pragma once

#include "app/cli/database_session.hpp"
#include "app/cli/operate/verb.hpp"

namespace drom::cli {

struct OwnTables {
  const char* main;   // the one whose lock holder is reported
  const char* ready;  // printed after their creation; can be empty
  std::function<std::string(const sql::Syntax& syntax)> ddl;
  std::function<async<Result<void>>(sql::Database& database, bool create)> prepare;
};

// `filter` is that of operate::filter_of(). Returns the exit code.
using TableView = int (*)(DatabaseSession&, const operate::Options&, const Object& filter);

void add_table_init(CLI::App& parent, const OwnTables& tables, int& exit_code);
// In a database it checks the tables, and then runs `view` if there is one. Otherwise it runs the
// command.
operate::Ask ask_tables(const OwnTables& tables, TableView view);

}  // namespace drom::cli
