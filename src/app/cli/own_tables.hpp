// What `drom saga`, `groups` and `timers` do with the tables of a database: create and check them.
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

void add_table_init(CLI::App& parent, const OwnTables& tables, int& exit_code);
// In a database it checks the tables first, because that explains what is missing.
operate::Ask ask_tables(const OwnTables& tables);

}  // namespace drom::cli
