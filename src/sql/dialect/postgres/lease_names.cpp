#include "sql/lease_names.hpp"

#include "sql/dialect/syntax.hpp"
#include "sql/schemas.hpp"

namespace drom::sql {

async<Result<std::string>> lease_prefix(Database& database, std::string table) {
  if (!Syntax::of(database.dialect()).search_path || table.contains('.')) co_return std::string();
  Command ask{
      "SELECT t.relnamespace::regnamespace::text || '.' FROM pg_class AS t, pg_class AS l, "
      "pg_namespace AS n WHERE n.oid = t.relnamespace AND "
      "t.oid = coalesce(to_regclass(quote_ident($1::text)), to_regclass($1::text)) AND "
      "l.oid = to_regclass('drom_lease') AND t.relnamespace <> l.relnamespace AND "
      "obj_description(l.relnamespace, 'pg_namespace') IS DISTINCT FROM $2::text || n.nspname",
      {std::move(table), kStoreMark}};
  const Result<Rows> found = co_await database.run(std::move(ask));
  if (!found) co_return found.error();
  co_return found->rows.empty() ? std::string() : found->rows[0][0].to_text();
}

}  // namespace drom::sql
