// The list of the dialects. The build fails while one is missing.
#include "sql/dialect/syntax.hpp"

namespace drom::sql {

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
const Syntax& Syntax::of(Dialect dialect) {
  switch (dialect) {
    case Dialect::postgres: return kPostgres;
    case Dialect::mysql: return kMysql;
    case Dialect::sqlite: break;
  }
  return kSqlite;
}
#pragma GCC diagnostic pop

std::string_view to_string(Dialect dialect) { return {Syntax::of(dialect).name}; }

Dialect dialect_named(std::string_view name) {
  for (const Dialect dialect : {Dialect::postgres, Dialect::mysql})
    if (name == to_string(dialect)) return dialect;
  return Dialect::sqlite;
}

std::optional<Dialect> dialect_of_url(std::string_view url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return Dialect::mysql;
  if (url.starts_with("postgres://") || url.starts_with("postgresql://")) return Dialect::postgres;
  return std::nullopt;
}

Dialect dialect_of_place(std::string_view place) {
  const bool of_libpq = place.find("host=") != std::string_view::npos;
  return dialect_of_url(place).value_or(of_libpq ? Dialect::postgres : Dialect::sqlite);
}

}  // namespace drom::sql
