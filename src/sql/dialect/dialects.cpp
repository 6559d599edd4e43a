// The list of the dialects. The build fails while one is missing.
#include "base/text.hpp"
#include "sql/dialect/syntax.hpp"

namespace drom::sql {

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
const Syntax& Syntax::of(Dialect dialect) {
  switch (dialect) {
    case Dialect::postgres: return kPostgres;
    case Dialect::mysql: return kMysql;
    case Dialect::sqlserver: return kSqlserver;
    case Dialect::sqlite: break;
  }
  return kSqlite;
}
#pragma GCC diagnostic pop

std::string_view to_string(Dialect dialect) { return {Syntax::of(dialect).name}; }

std::vector<std::string> dialect_names() { return {"sqlite", "postgres", "mysql", "sqlserver"}; }

Dialect dialect_named(std::string_view name) {
  for (const Dialect dialect : {Dialect::postgres, Dialect::mysql, Dialect::sqlserver})
    if (name == to_string(dialect)) return dialect;
  return Dialect::sqlite;
}

std::optional<Dialect> dialect_of_url(std::string_view url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return Dialect::mysql;
  if (url.starts_with("postgres://") || url.starts_with("postgresql://")) return Dialect::postgres;
  for (const char* const scheme : {"sqlserver://", "mssql://", "jdbc:sqlserver://"})
    if (url.starts_with(scheme)) return Dialect::sqlserver;
  return std::nullopt;
}

Dialect dialect_of_place(std::string_view place) {
  if (const std::optional<Dialect> named = dialect_of_url(place)) return *named;
  for (std::string_view setting : fields_of(place, ';'))
    if (is_among(ascii_lower(trim(take_field(setting, '='))), {"server", "data source"}) &&
        !setting.empty())
      return Dialect::sqlserver;
  const bool of_libpq = place.find("host=") != std::string_view::npos;
  return of_libpq ? Dialect::postgres : Dialect::sqlite;
}

}  // namespace drom::sql
