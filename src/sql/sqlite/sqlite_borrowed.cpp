// run_borrowed() over SQLite.
#include <sqlite3.h>

#include "sql/borrowed.hpp"
#include "sql/sqlite/sqlite_error.hpp"

namespace drom::sql {

Result<void> run_borrowed(sqlite3* connection, const Command& command) {
  if (!connection) return Error(ErrorKind::not_connected, "the connection is null");
  if (sqlite3_get_autocommit(connection) != 0) return no_open_transaction();
  sqlite3_stmt* statement = nullptr;
  int code = sqlite3_prepare_v2(connection, command.sql.c_str(), -1, &statement, nullptr);
  const std::unique_ptr<sqlite3_stmt, decltype(&sqlite3_finalize)> owner(statement,
                                                                         sqlite3_finalize);
  int number = 0;
  for (const Value& value : command.params) {
    ++number;
    if (code != SQLITE_OK || value.is_null()) continue;
    const std::string_view bytes = value.raw();
    code = value.is_bytes()
               ? sqlite3_bind_blob64(statement, number, bytes.data(), bytes.size(), nullptr)
               : sqlite3_bind_text64(statement, number, bytes.data(), bytes.size(), nullptr,
                                     SQLITE_UTF8);
  }
  if (code == SQLITE_OK && sqlite3_step(statement) == SQLITE_DONE) return {};
  return sqlite_error(connection);
}

}  // namespace drom::sql
