#include "outbox/table/trouble_name.hpp"

#include "sql/lease/rows.hpp"

namespace drom::outbox {
namespace {

// The table's schema, that of the bare name's owner, and the former as it can stand in a literal.
constexpr const char* kTroubleOwner = R"(SELECT n.nspname::text,
  coalesce((SELECT owner FROM drom_lease WHERE resource = $2::text AND bucket = 1),
    (SELECT m.nspname::text FROM pg_class AS x JOIN pg_class AS o USING (relnamespace)
      JOIN pg_namespace AS m ON m.oid = relnamespace
      WHERE x.oid = to_regclass('drom_trouble') AND o.relname = t.relname)),
  CASE WHEN n.nspname ~ '^[A-Za-z0-9_-]+$' THEN n.nspname::text ELSE hashtext(n.nspname::text)::text END
FROM pg_class AS t JOIN pg_namespace AS n ON n.oid = t.relnamespace
WHERE t.oid = to_regclass($1::text))";

}  // namespace

async<Result<std::string>> trouble_prefix(sql::Database& database, TableShape shape, bool claims) {
  if (!Syntax::of(database.dialect()).search_path || !shape.foreign() || shape.table.contains('.'))
    co_return std::string();
  const std::string note = shape.table + ":trouble";
  sql::Command ask{kTroubleOwner, {shape.sql_table, note}};
  const Result<sql::Rows> found = co_await database.run(std::move(ask));
  if (!found) co_return found.error();
  if (found->rows.empty()) co_return std::string();
  const List& row = found->rows.front();
  if (!row[1].is_null()) co_return row[1] == row[0] ? std::string() : row[2].to_text() + ".";
  if (!claims) co_return std::string();
  const Result<sql::Rows> claimed =
      co_await database.run(sql::lease_rows::claim_table_name(note, row[0]));
  if (!claimed) co_return claimed.error();
  co_return co_await trouble_prefix(database, std::move(shape), false);
}

}  // namespace drom::outbox
