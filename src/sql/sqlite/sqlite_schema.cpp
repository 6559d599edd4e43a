#include "sql/sqlite/sqlite_schema.hpp"

#include <sqlite3.h>

#include <filesystem>

#include "sql/sqlite/sqlite_error.hpp"

namespace drom::sql {

Result<std::vector<std::string>> read_sqlite_schema(const std::string& file) {
  std::error_code ignored;
  const std::string path = std::filesystem::weakly_canonical(file, ignored);
  std::string uri = "file:";  // lint: allow(plugin-name) the URI form of SQLite
  for (const char c : path)
    uri += c == '%' ? "%25" : c == '?' ? "%3f" : c == '#' ? "%23" : std::string(1, c);
  // A reader would create the WAL files, and leave them.
  if (!std::filesystem::exists(path + "-wal", ignored)) uri += "?immutable=1";
  sqlite3* handle = nullptr;
  int code = sqlite3_open_v2(uri.c_str(), &handle, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
  const std::unique_ptr<sqlite3, decltype(&sqlite3_close_v2)> owner(handle, sqlite3_close_v2);
  std::vector<std::string> out;
  const auto keep = [](void* list, int, char** values, char**) {
    static_cast<std::vector<std::string>*>(list)->emplace_back(values[0]);
    return 0;
  };
  if (code == SQLITE_OK) {
    sqlite3_busy_timeout(handle, 2000);
    code = sqlite3_exec(handle,
                        "SELECT sql FROM sqlite_master WHERE sql IS NOT NULL AND name NOT GLOB "
                        "'sqlite_*' AND name NOT IN (SELECT name FROM pragma_table_list WHERE type "
                        "= 'shadow') ORDER BY type <> 'table', rowid",
                        keep, &out, nullptr);
  }
  if (code == SQLITE_OK) return out;
  Error error = handle ? sqlite_error(handle) : sqlite_error(code, sqlite3_errstr(code));
  error.what += " ('" + file + "')";
  return error;
}

}  // namespace drom::sql
